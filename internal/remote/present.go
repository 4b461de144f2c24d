package remote

import (
	"fmt"
	"time"

	"exchange/consensus/replica"
	"exchange/internal/config"
)

// Present is how far a running cluster is. The zero value: no replica answers.
type Present struct {
	// Applied is the last entry that any replica has applied, and FeedSession the session there.
	Applied     uint64
	FeedSession string
	// History is when the history of the replicas that have a leader began, ns since the Unix
	// epoch; 0: it is the first one.
	History int64
	// Quorum says that one of the replicas reaches a majority of the voters.
	Quorum bool
}

// AskPresent asks the replicas of a configuration how far they are.
func AskPresent(cfg *config.Config) (p Present) {
	secure, err := cfg.InnerTLS()
	if err != nil {
		return p
	}
	c := NewClient()
	c.LogIn("", "", secure)
	if cfg.FollowCluster() != nil {
		return p
	}
	members := cfg.Current()
	answers := make(chan Present, len(members))
	for _, m := range members {
		go func() { answers <- c.presentAt(cfg, m) }()
	}
	for range members {
		a := <-answers
		p.History = max(p.History, a.History)
		p.Quorum = p.Quorum || a.Quorum
		if a.Applied > p.Applied {
			p.Applied, p.FeedSession = a.Applied, a.FeedSession
		}
	}
	return p
}

func (c *Client) presentAt(cfg *config.Config, m config.Member) (p Present) {
	s, err := c.Ask(cfg.Inner(m), false)
	if err != nil || s.Cluster != cfg.Cluster {
		return p
	}
	if s.Leader != 0 {
		p.History = s.ContinuedAt // a restore also changes the cluster's id
	}
	if s.ClusterID == "" || s.ClusterID == cfg.ClusterID() {
		p.Applied, p.FeedSession = s.AppliedIndex, s.FeedSession
		p.Quorum = s.Majority
	}
	return p
}

// Doubt says why the cluster may be further than Applied, or is empty if it is not. The parameter
// is the configuration that AskPresent has got.
func (p Present) Doubt(cfg *config.Config) string {
	switch {
	case p.Applied == 0 && len(cfg.Others()) > 0:
		return "no replica has said how far the cluster is, so the others may have later entries; check exchange status -c FILE"
	case p.Applied > 0 && !p.Quorum:
		return "no replica that this host can reach has a quorum, so the others may have continued; check exchange status -c FILE"
	}
	return ""
}

// CheckJournal fails if the cluster has begun a history that a replica's directory does not know.
// The numbers of entries then say nothing, because both histories have used them.
func (p Present) CheckJournal(dir string) error {
	if p.History == 0 {
		return nil
	}
	own, err := replica.Inspect(dir)
	if err != nil || own.Epoch == 0 || int64(own.History) >= p.History {
		return nil // the reader of the records reports a journal that cannot be read
	}
	return fmt.Errorf("%s may have entries that the cluster has given up: a new history began at %s, and this "+
		"replica has not joined it. Start the replica, or export at another one. To read the old history, name the "+
		"directory with --dir and without -c", dir, Moment(time.Unix(0, p.History)))
}
