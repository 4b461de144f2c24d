package peers

import (
	"errors"
	"fmt"
	"iter"
	"time"

	"exchange/book"
	"exchange/internal/config"
	"exchange/internal/replicaapi"
)

// A leader raises older data to LowestVersion before it proposes anything else, and a member with
// an older program exits when it applies that command. So until that version is in effect, a
// replica stops if it finds such a member:
//
//  1. at its start, before it joins (CheckMembers),
//  2. in a comparison of states, if the member has started later (noteVersion),
//  3. as the leader, just before the raise (FirstVersion).
// Afterwards such a member can neither follow the log nor load a state. It counts as down, and its
// own log says that it needs the newer program.

// LowestVersion is the lowest cluster version under which this program serves clients. It is the
// newest version of release 2.0.0.
const LowestVersion = 20

// ErrOlderMember means that a member runs a program that does not know LowestVersion.
var ErrOlderMember = errors.New("runs a release older than 2.0.0")

func olderMember(cfg *config.Config, id int) error {
	return fmt.Errorf("replica %d %w, and this program does not run beside it; %s",
		id, ErrOlderMember, cfg.OlderReleaseAdvice())
}

// CheckMembers returns ErrOlderMember if a replica must not start. In a running cluster it returns
// with the first answer, so a member that is down does not delay a restart.
func CheckMembers(cfg *config.Config) (err error) {
	for status := range statuses(cfg, replicaapi.NewClient(replicaapi.MemberOptions(cfg)), 0) {
		if status.ClusterVersion >= LowestVersion {
			return nil
		} else if status.Build.ClusterVersion < LowestVersion {
			err = olderMember(cfg, status.ID)
		}
	}
	return err
}

// FirstVersion asks the other members, and returns the cluster version to which the leader raises
// a market that is below LowestVersion. It returns 0 if the leader must ask again, or has been
// stopped.
//
// A member that does not answer may return with release 2.0.0, so it keeps the version at
// LowestVersion. That is not so in a new cluster, where the member has no data and no clients yet.
func (s *Monitor) FirstVersion(isNew bool) int {
	version, silent := book.NewestVersion, len(s.cfg.Others())
	seats, voters := s.cfg.Seats(), 1
	for status := range statuses(s.cfg, s.client, askAllTimeout) {
		if status.Build.ClusterVersion < LowestVersion {
			s.r.Fail(olderMember(s.cfg, status.ID))
			return 0
		}
		version = min(version, status.Build.ClusterVersion)
		silent--
		if seats.Has(status.ID) {
			voters++
		}
	}
	switch {
	case voters < seats.Majority(): // The silent voters may be the ones that keep the cluster running.
		s.log.Warn().Msg("the market stays closed, because too few voters have said which program they run; " +
			"check that their HTTP ports can be reached")
		return 0
	case silent > 0 && !isNew:
		return LowestVersion
	}
	return version
}

// statusRetry is the pause before a member is asked for its status again.
const statusRetry = 20 * time.Millisecond

// statuses asks all other members for their status at once, and yields the answers as they arrive.
// A member has no status until it has joined, so a failed request is repeated for the given time.
func statuses(cfg *config.Config, client *replicaapi.Client, repeat time.Duration) iter.Seq[*replicaapi.Status] {
	others, until := cfg.Others(), time.Now().Add(repeat)
	answers := make(chan *replicaapi.Status, len(others))
	for _, m := range others {
		go func() {
			status := statusOf(cfg, client, m)
			for ; status == nil && time.Now().Before(until); status = statusOf(cfg, client, m) {
				time.Sleep(statusRetry)
			}
			answers <- status
		}()
	}
	return func(yield func(*replicaapi.Status) bool) {
		for range others {
			if status := <-answers; status != nil && !yield(status) {
				return
			}
		}
	}
}

// statusOf returns a member's status, or nil if that member does not answer.
func statusOf(cfg *config.Config, client *replicaapi.Client, m config.Member) *replicaapi.Status {
	status := new(replicaapi.Status)
	_, err := client.Get(cfg.Inner(m), replicaapi.StatusPath, roughRoundTrip, status)
	if err != nil || status.Cluster != cfg.Cluster || status.ID != m.ID {
		return nil
	}
	return status
}
