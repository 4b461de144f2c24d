package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"exchange/consensus/journal"
	"exchange/consensus/replica"
	"exchange/internal/config"
)

const (
	// surveyPatience bounds one look at all members, recoverPatience the wait until the cluster
	// runs again.
	surveyPatience  = 5 * time.Second
	recoverPatience = 2 * time.Minute
	recoverLook     = 200 * time.Millisecond
	// endedLooks is at how many looks in a row a replica waits without an order until the order
	// counts as ended. An earlier program does not say that it has one, and waits a moment too.
	endedLooks = 15
)

// Recovery is what the members have on disk: the JSON object of recover.
type Recovery struct {
	Schema string `json:"schema"`
	// a leader and a majority run: there is nothing to recover
	Lives   bool               `json:"lives"`
	Members []replica.Standing `json:"members"`
	// NonVoters are the members without a vote. Only a takeover continues from them.
	NonVoters []replica.Standing `json:"non_voters,omitempty"`
	// Loss is what may be lost if the cluster continues from a member, by its id.
	Loss map[int]Loss `json:"loss"`
	// SetAside has the folders with entries and snapshots that a member gave up, by its id.
	SetAside map[int][]journal.Aside `json:"set_aside"`
	// Accepted is the loss that --continue-from has accepted; nil: no order was carried out.
	Accepted *Loss `json:"accepted_loss,omitempty"`
	// CommandsSetAside are the last commands that operators have set aside, the oldest first.
	CommandsSetAside []replica.Poison `json:"commands_set_aside,omitempty"`

	cfg *config.Config
	on  *replica.Config
}

// continuedSince tells whether a new history has begun since a member was looked at.
func (r *Recovery) continuedSince(before replica.Standing) bool {
	return slices.ContainsFunc(r.Members, func(m replica.Standing) bool { return m.History > before.History })
}

// Loss is what may be lost if the cluster continues from a member.
type Loss struct {
	Entries uint64 `json:"entries"` // that another member has
	Unknown string `json:"unknown"` // what nobody can know; empty: nothing else can be lost
}

// Text says it for the member.
func (l Loss) Text(from int) string {
	text := fmt.Sprintf("--continue-from %d loses %d entries that another replica has", from, l.Entries)
	if l.Unknown != "" {
		text += ", and perhaps more: " + l.Unknown
	}
	return text
}

// SurveyDisks asks all members. Of those that do not run it reads the directory, if that is on this
// host.
func SurveyDisks(ctx context.Context, cfg *config.Config) (*Recovery, error) {
	on, err := cfg.Host()
	if err != nil {
		return nil, err
	}
	r := surveyMembers(ctx, &on, cfg)
	if cfg.Seats().Count() < len(cfg.Current()) {
		r.addNonVoters(ctx)
	}
	return r, nil
}

func (r *Recovery) addNonVoters(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, surveyPatience)
	defer cancel()
	all, _ := replica.FindSurvivors(ctx, r.on) // Load has reported an error
	for _, m := range all.Standings {
		if all.List.Seats().Has(m.ID) {
			continue
		}
		if r.NonVoters = append(r.NonVoters, m); m.Error != "" {
			continue
		}
		if aside, _ := replica.SetAsideBy(ctx, r.on, m.ID); len(aside) > 0 {
			r.SetAside[m.ID] = aside
		}
	}
}

func surveyMembers(ctx context.Context, on *replica.Config, cfg *config.Config) *Recovery {
	ctx, cancel := context.WithTimeout(ctx, surveyPatience)
	defer cancel()
	r := &Recovery{Schema: "exchange.recover/v1", Members: replica.Survey(ctx, on), cfg: cfg, on: on,
		Loss: map[int]Loss{}, SetAside: map[int][]journal.Aside{}}
	for i := range r.Members {
		m := &r.Members[i]
		own := *cfg
		own.ID = m.ID
		var aside []journal.Aside
		if m.Error == "" {
			aside, _ = replica.SetAsideBy(ctx, on, m.ID) // an earlier program has set nothing aside
			r.addDecisions(ctx, m.ID)
		} else if own.JournalDir() != "" {
			if s, err := replica.Inspect(own.JournalDir()); err == nil && s.ID == m.ID {
				s.Running = m.Running
				*m = s
				aside, _ = journal.ListAside(own.JournalDir())
			}
		}
		if len(aside) > 0 {
			r.SetAside[m.ID] = aside
		}
		r.Lives = r.Lives || m.Lives
	}
	for _, m := range r.Members {
		if m.HasJournal() && !r.Lives && m.Poison == nil {
			entries, unknown := replica.MayBeLost(r.Members, m.ID)
			r.Loss[m.ID] = Loss{entries, unknown}
		}
	}
	return r
}

// ContinueFrom orders the cluster to continue from a member, and waits until it runs.
func (r *Recovery) ContinueFrom(ctx context.Context, from int) (*Recovery, error) {
	if r.Lives {
		return nil, errors.New("the cluster runs, and there is nothing to recover; see exchange status")
	}
	if m, is := r.cfg.Member(from); is && !r.cfg.Seats().Has(m.ID) {
		return nil, fmt.Errorf("--continue-from %d: it is a non-voter; choose a voter, or see --take-over", from)
	}
	for _, m := range r.Members {
		switch {
		case m.ID != from:
			continue
		case !m.Running:
			return nil, fmt.Errorf("replica %d does not run: start it first (%s)", from, m.Error)
		}
		if err := replica.ContinueFrom(ctx, r.on, m); err != nil {
			return nil, err
		}
		accepted := r.Loss[from]
		r, err := awaitRecovery(ctx, r.on, r.cfg, m)
		if r.continuedSince(m) {
			r.Accepted = &accepted
		}
		return r, err
	}
	return nil, fmt.Errorf("--continue-from %d: there is no such replica", from)
}

// awaitRecovery waits until the cluster runs, or the order to continue from the member has ended.
func awaitRecovery(ctx context.Context, on *replica.Config, cfg *config.Config, from replica.Standing) (r *Recovery, err error) {
	ctx, cancel := context.WithTimeout(ctx, recoverPatience)
	defer cancel()
	for ended := 0; ; {
		r = surveyMembers(ctx, on, cfg)
		now := r.Members[slices.IndexFunc(r.Members, func(m replica.Standing) bool { return m.ID == from.ID })]
		if ended++; now.Ordered || !now.Running || now.Waits == "" {
			ended = 0
		}
		switch {
		case r.Lives:
			return r, nil
		case ended >= endedLooks && !r.continuedSince(from):
			return r, errors.New("--continue-from was withdrawn: a replica has returned with more entries, or this one was restarted. Run exchange recover again")
		}
		select {
		case <-ctx.Done():
			return r, fmt.Errorf("the cluster does not run yet: a majority of the replicas has to run. --continue-from expires after two minutes: %w", ctx.Err())
		case <-time.After(recoverLook):
		}
	}
}
