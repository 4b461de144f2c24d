package remote

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"exchange/consensus"
	"exchange/consensus/journal"
	"exchange/consensus/replica"
	"exchange/internal/config"
	"exchange/internal/state"
)

const (
	// surveyPatience bounds one look at all members, recoverPatience the wait until the cluster
	// runs again.
	surveyPatience  = 5 * time.Second
	recoverPatience = 2 * time.Minute
	recoverLook     = 200 * time.Millisecond
	// endedLooks is at how many looks in a row a replica waits without an order until the order
	// counts as ended.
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
	// Best is the choice that loses least; nil: there is none.
	Best *replica.Choice `json:"best,omitempty"`
	// SetAside has the folders with entries and snapshots that a member gave up, by its id.
	SetAside map[int][]journal.Aside `json:"set_aside"`
	// Accepted is the loss that --continue-from has accepted; nil: no order was carried out.
	Accepted *Loss `json:"accepted_loss,omitempty"`
	// CommandsSetAside are the last commands that operators have set aside, the oldest first.
	CommandsSetAside []replica.Poison `json:"commands_set_aside,omitempty"`

	// Survivors is what the members themselves have answered.
	Survivors replica.Survivors `json:"-"`

	cfg *config.Config
	on  *replica.Config
}

// All returns the voters, and then the non-voters.
func (r *Recovery) All() []replica.Standing { return slices.Concat(r.Members, r.NonVoters) }

// Member returns a member; the zero value: there is none with the id.
func (r *Recovery) Member(id int) (found replica.Standing) {
	for _, m := range r.All() {
		if m.ID == id {
			found = m
		}
	}
	return found
}

// continuedSince tells whether a new history has begun since a member was looked at.
func (r *Recovery) continuedSince(before replica.Standing) bool {
	return slices.ContainsFunc(r.Members, func(m replica.Standing) bool { return m.History > before.History })
}

// Loss is what may be lost if the cluster continues from a member.
type Loss struct {
	Entries uint64 `json:"entries"` // that another member has
	Unknown string `json:"unknown"` // what nobody can know; empty: nothing else can be lost
	// Holder is the member that has those entries. After is the time of the last entry that stays,
	// and Until that of the holder's last one; zero: not known.
	Holder int       `json:"holder,omitempty"`
	After  time.Time `json:"after,omitzero"`
	Until  time.Time `json:"until,omitzero"`
}

// Text says it for a choice.
func (l Loss) Text(c replica.Choice) string {
	text := fmt.Sprintf("%s loses %d entries that another replica has", Flags(c), l.Entries)
	if l.Holder != 0 && !l.After.IsZero() && !l.Until.IsZero() {
		text += fmt.Sprintf(" (replica %d, from %s to %s)", l.Holder, Moment(l.After), Moment(l.Until))
	} else if l.Holder != 0 {
		text += fmt.Sprintf(" (replica %d)", l.Holder)
	}
	if l.Unknown != "" && !l.After.IsZero() {
		text += fmt.Sprintf(", and perhaps more after %s: %s", Moment(l.After), l.Unknown)
	} else if l.Unknown != "" {
		text += ", and perhaps more: " + l.Unknown
	}
	return text
}

// Flags returns a choice as recover takes it.
func Flags(c replica.Choice) string {
	if c.TakeOver == 0 {
		return fmt.Sprint("--continue-from ", c.From)
	}
	return "--take-over " + IDs(c.TakeOver)
}

// IDs returns members as a flag takes them.
func IDs(seats consensus.Seats) string { return strings.ReplaceAll(seats.String(), " ", "") }

// Moment writes the time of an entry.
func Moment(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.000Z") }

// SurveyDisks asks all members. Of those that do not run it reads the directory, if that is on this
// host.
func SurveyDisks(ctx context.Context, cfg *config.Config) (*Recovery, error) {
	on, err := cfg.Host()
	if err != nil {
		return nil, err
	}
	r, err := surveyMembers(ctx, &on, cfg)
	return r, cmp.Or(err, r.couldNotAsk())
}

func surveyMembers(ctx context.Context, on *replica.Config, cfg *config.Config) (*Recovery, error) {
	ctx, cancel := context.WithTimeout(ctx, surveyPatience)
	defer cancel()
	survivors, err := replica.FindSurvivors(ctx, on)
	r := &Recovery{Schema: "exchange.recover/v1", Survivors: survivors, cfg: cfg, on: on,
		Loss: map[int]Loss{}, SetAside: map[int][]journal.Aside{}}
	for _, m := range survivors.Standings {
		if m.Error != "" && !survivors.List.Rivals.Has(m.ID) {
			m = r.readDirectory(m)
		}
		if m.NonVoter {
			r.NonVoters = append(r.NonVoters, m)
		} else {
			r.Members = append(r.Members, m)
		}
		r.Lives = r.Lives || m.Lives
	}
	for _, m := range r.All() {
		if m.HasJournal() && !r.Lives && m.Poison == nil {
			r.Loss[m.ID] = r.lossFrom(m)
		}
	}
	if best, found := survivors.Best(); found && r.Refusal() == nil {
		r.Best = &best
	}
	return r, err
}

// readDirectory returns what a member that does not answer has on this host, if anything.
func (r *Recovery) readDirectory(m replica.Standing) replica.Standing {
	own := *r.cfg
	own.ID = m.ID
	dir := own.JournalDir()
	if dir == "" {
		return m
	}
	stored, err := replica.Inspect(dir)
	meant := replica.StoredClusterID(r.on)
	if err != nil || stored.ID != m.ID || meant != "" && cmp.Or(stored.ClusterID, meant) != meant {
		return m
	}
	stored.Running, stored.NonVoter, stored.Time = m.Running, m.NonVoter, state.LastTimeIn(dir)
	stored.Late, stored.Refused = m.Late, m.Refused
	if aside, _ := journal.ListAside(dir); len(aside) > 0 {
		r.SetAside[m.ID] = aside
	}
	return stored
}

func (r *Recovery) lossFrom(from replica.Standing) (l Loss) {
	l.Entries, l.Unknown = replica.MayBeLost(r.All(), from.ID)
	l.After = timeOf(from.Time)
	for _, m := range r.All() {
		if l.Entries > 0 && m.Last.Index == from.Last.Index+l.Entries {
			l.Holder, l.Until = m.ID, timeOf(m.Time)
			break
		}
	}
	return l
}

func timeOf(ns int64) (t time.Time) {
	if ns != 0 {
		t = time.Unix(0, ns).UTC()
	}
	return t
}

// AskForHistory adds the folders and the commands that the running members have set aside.
func (r *Recovery) AskForHistory(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, surveyPatience)
	defer cancel()
	for _, m := range r.Survivors.Standings {
		if m.Error != "" {
			continue
		}
		aside, commands := r.Survivors.SetAside(ctx, r.on, m.ID)
		if len(aside) > 0 {
			r.SetAside[m.ID] = aside
		}
		r.addDecisions(commands)
	}
}

// ContinueFrom orders the cluster to continue from a member, and waits until it runs.
func (r *Recovery) ContinueFrom(ctx context.Context, from int) (*Recovery, error) {
	m := r.Member(from)
	switch {
	case r.Lives:
		return nil, errors.New("the cluster runs, and there is nothing to recover; see exchange status")
	case m.ID == 0:
		return nil, fmt.Errorf("--continue-from %d: there is no such replica", from)
	case m.NonVoter && r.Best != nil:
		return nil, fmt.Errorf("--continue-from %d: it is a non-voter; %s loses least", from, Flags(*r.Best))
	case m.NonVoter:
		return nil, fmt.Errorf("--continue-from %d: it is a non-voter; choose a voter, or see --take-over", from)
	case m.Late:
		return nil, fmt.Errorf("replica %d has not answered in time, so it is not known whether it runs: "+
			"check its host and the network, and run this command again", from)
	case m.Refused:
		return nil, r.Refusal()
	case !m.Running && m.Error == "": // Its directory is on this host.
		return nil, fmt.Errorf("replica %d does not run: start it first", from)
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

// awaitRecovery waits until the cluster runs, or the order to continue from the member has ended.
func awaitRecovery(ctx context.Context, on *replica.Config, cfg *config.Config, from replica.Standing) (r *Recovery, err error) {
	ctx, cancel := context.WithTimeout(ctx, recoverPatience)
	defer cancel()
	for ended := 0; ; {
		r, _ = surveyMembers(ctx, on, cfg) // the first look has reported an error
		now := r.Member(from.ID)
		ended++
		if now.Ordered || !now.Running || now.Waits == "" {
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
