package replica

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"sort"
	"strconv"
	"time"

	"exchange/consensus"
	"exchange/consensus/journal"
	"exchange/consensus/replica/epoch"
	"exchange/internal/planted"
)

// A takeover replaces voters that are lost (epoch/takeover.go). It needs no entry of the log: the
// epoch names the new voters, and they replace those of every list from before. takeover_order.go
// has the operator's side.

// TookOver is when an operator last replaced the voters; zero: none ever did. Only functions that
// Do runs, and the application's methods, may call it.
func (r *Replica) TookOver() (at time.Time) {
	if t := r.runsIn().TakeOver; t.At != 0 {
		at = time.Unix(0, int64(t.At))
	}
	return at
}

// Overtaken reports whether the replica of a journal's directory knows of a takeover, and has yet
// to set aside what that gave up. Its last entries may be no part of the cluster's history then.
func Overtaken(dir string) bool {
	f, _ := readEpochFile(journal.SystemDisk(), dir)
	begun := f.Record.Begun
	missed := f.Members != nil && f.Members.ofEpoch().Holds(begun) && f.Members.TookOver > begun.TakeOver.At
	return missed || f.Record.Yields != nil
}

// Succession is what a list remembers of its last takeover, however the members change afterwards.
type Succession struct {
	// Voters are the members that took over, and Version is that of the list before they did.
	Voters  consensus.Seats `json:"voters"`
	Version uint64          `json:"version"`
	// Follows is the Membership.TookOver of the history that they replaced.
	Follows uint64 `json:"follows,omitempty"`
	// Others has the State of the other members of that time. That history may still run there.
	Others []string `json:"others,omitempty"`
}

func successionOf(t epoch.TakeOver) *Succession {
	return &Succession{Voters: t.Voters, Version: max(t.List, 1) - 1, Follows: t.Earlier[0].At}
}

// after returns the list with the voters of the epoch's takeover, unless the list is later.
func (m Membership) after(e epoch.Epoch) Membership {
	t := e.TakeOver
	if m.TookOver >= t.At {
		return m
	}
	m.Version, m.Promoted, m.Founded, m.TookOver, m.History, m.Epoch = t.List, 0, e.Founded, t.At, t.At, 0
	m.Members, m.Succession = slices.Clone(m.Members), successionOf(t)
	for i := range m.Members {
		if !t.Voters.Has(m.Members[i].ID) {
			m.Succession.Others = append(m.Succession.Others, m.Members[i].State)
		}
		m.Members[i].NonVoter, m.Members[i].Joining = !t.Voters.Has(m.Members[i].ID), false
	}
	return m
}

// journalMembers returns the members at the end of the journal: a takeover from it has no others.
func (s *storage) journalMembers(in epoch.Epoch) (ids consensus.Seats) {
	cfg := &s.r.cfg
	if list := s.members.Load(); list != nil && list.ofEpoch().Holds(in) {
		return idsOfMembers(list.Members)
	}
	ids = idsOfMembers(cfg.Members)
	if cfg.Join != "" {
		ids &^= consensus.Seats(0).With(cfg.ID) // the entry that has added it is still to come
	}
	return ids
}

func idsOfMembers(members []Member) (ids consensus.Seats) {
	for _, m := range members {
		ids = ids.With(m.ID)
	}
	return ids
}

// withOwnAddresses returns a list that a takeover has made of some replica's configuration with the
// addresses of this one's. A replica's own address may be a wildcard there.
func (c *Config) withOwnAddresses(list Membership) Membership {
	if list.TookOver == 0 || list.Index != 0 || c.Join != "" {
		return list
	}
	list.Members = slices.Clone(list.Members)
	for i, m := range list.Members {
		if own, is := c.member(m.ID); is {
			own.NonVoter = m.NonVoter
			list.Members[i] = own
		}
	}
	return list
}

// followTakeOver brings the member and the known list in line: either may get the news first. The
// caller has the lock.
func (s *storage) followTakeOver(m *epoch.Member) {
	if known := s.r.Members(); m.Begun().TakeOver.At > known.TookOver {
		s.r.hear(known.after(m.Begun()))
	}
	m.SetNewestList(s.r.Members().ofEpoch())
}

// errOvertaken ends a replica whose application has executed what the takeover gave up.
var errOvertaken = fmt.Errorf("other members have taken over, and what only the old voters had is set aside: %w", errAstray)

// yield sets aside what the journal has behind the base of a takeover. A journal that no longer
// leads to the base keeps its entries until it begins anew with the state of another replica.
func (s *storage) yield(t epoch.Fork) (err error) {
	r := s.r
	t.Base = s.lastCommon(t.Base)
	switch {
	case s.at.Index <= t.Base.Index:
		s.with((*epoch.Member).Yielded)
		return nil
	case s.leadsTo(t.Base):
		if err = s.cutFor(t, t.Base); err == nil {
			s.tellEnd()
			s.with((*epoch.Member).Yielded)
		}
	default:
		from := t.Base
		if first := s.journal.First(); first.Index > from.Index {
			from = first
		}
		if err = s.setAsideFor(t, from, whyCut(t.Base)); err == nil && r.cfg.Keeper != nil {
			err = r.cfg.Keeper.Cut(t.Base.Index)
		}
	}
	if err == nil && r.intact && r.applied.Index > t.Base.Index {
		return errOvertaken
	}
	return err
}

// lastCommon returns where this journal leaves the history of a takeover. That is before the
// takeover's base if the voters had lost entries in a power cut that the other site kept, and gave
// their numbers to others. What no member can compare any more counts as common.
func (s *storage) lastCommon(base consensus.Position) consensus.Position {
	if s.lost || s.has(base) || planted.Bug("a takeover gives up only what follows its base") {
		return base
	}
	for _, m := range s.awaitWitnesses() {
		first := s.journal.First()
		compared := max(min(s.at.Index, base.Index), first.Index) - first.Index
		common := sort.Search(int(compared), func(n int) bool {
			own, known := s.positionAt(first.Index + uint64(n) + 1)
			theirs, told := s.positionOf(m, first.Index+uint64(n)+1)
			return known && told && own != theirs
		})
		if uint64(common) == compared {
			continue
		}
		if at, known := s.positionAt(first.Index + uint64(common)); known {
			return at
		}
		return first
	}
	return base
}

// awaitWitnesses returns the members whose journals are of the takeover's history. The news of a
// takeover may come before any of them has answered, so it waits a little.
func (s *storage) awaitWitnesses() (all []Member) {
	for end := time.Now().Add(thereTimeout); ; time.Sleep(tickEvery) {
		for _, m := range s.r.others() {
			i, answers := s.peer(m.ID)
			if answers && i.Begun.TakeOver.At == s.record().Begun.TakeOver.At && i.Log == i.Begun.Number {
				all = append(all, m)
			}
		}
		if len(all) > 0 || time.Now().After(end) || s.r.stopping.Load() {
			return all
		}
	}
}

// noteTakeOver writes into a folder's note that it has what a takeover gave up.
func (s *storage) noteTakeOver(a *journal.Aside, t epoch.Fork) error {
	if t.At == 0 || !a.TookOver.IsZero() {
		return nil
	}
	a.TookOver, a.First = time.Unix(0, int64(t.At)).UTC(), t.Base.Index+1
	return journal.WriteAside(s.options.Disk, a)
}

// answerTakeOver takes the operator's order.
func (r *Replica) answerTakeOver(q url.Values) (io.WriterTo, error) {
	voters, err1 := strconv.ParseUint(q.Get(queryTakeOver), 10, 16)
	survivors, err2 := strconv.ParseUint(q.Get("survivors"), 10, 16)
	seen, err3 := strconv.ParseUint(q.Get("after"), 10, 64)
	if errors.Join(err1, err2, err3) != nil || voters == 0 {
		return nil, fmt.Errorf("%w: take_over, survivors and after must be numbers", ErrRequest)
	}
	return bytes.NewReader(nil), r.asOperator(func(m *epoch.Member) error {
		list := r.known.list.Load()
		unknown := consensus.Seats(voters|survivors) &^ idsOfMembers(list.Members)
		switch {
		case m.Begun().TakeOver.At > seen:
			return nil // the others were faster
		case m.Info().Lives:
			return errors.New("it sees a leader and a majority of the voters")
		case unknown != 0:
			return fmt.Errorf("its file lacks replica %v. Give all members the same list, and start it again", unknown)
		}
		// Members without a vote talk to each other only when they have stored their list.
		r.known.changed.Store(true)
		if err := r.storage.storeMembers(m, list); err != nil {
			return err
		}
		r.noteOrder(seen)
		m.TakeOver(consensus.Seats(voters), consensus.Seats(survivors))
		return nil
	})
}

// answerWithdrawal ends the operator's order. The answer shows whether that was too late.
func (r *Replica) answerWithdrawal() (io.WriterTo, error) {
	if err := r.asOperator(func(m *epoch.Member) error {
		m.Withdraw()
		return nil
	}); err != nil {
		return nil, err
	}
	return r.standing()
}
