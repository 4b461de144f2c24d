package replica

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"

	"exchange/consensus"
	"exchange/consensus/journal"
	"exchange/consensus/replica/epoch"
)

// Snapshots of the state are taken while the replica runs, by a follower: a replica applies nothing
// while it copies its state, or executes its journal again (state_rebuild.go). A leader does so
// only if no other replica can; otherwise it copies theirs (snapshot_copy.go).

// Defaults of the snapshots.
const (
	DefaultSnapshotEntries = 5_000_000
	DefaultSnapshotBytes   = 128 << 20
	DefaultSnapshotEvery   = 10 * time.Minute
	DefaultSnapshotsKept   = 2
	DefaultAwayBytes       = 8 << 30

	snapshotLook = 100 * time.Millisecond
	// A snapshot that only SnapshotBytes asks for waits snapshotRest times as long as the last one
	// took, or snapshotPause: under full load, a large state would be saved all the time.
	snapshotRest  = 5
	snapshotPause = time.Minute
	// savingRest is how much longer than it writes the saving of a snapshot rests.
	savingRest = 9
	// awayFor is how long the journal keeps entries for a member that does not answer.
	awayFor = time.Hour
)

func (c *Config) completeSnapshots() {
	if c.SnapshotEntries == 0 {
		c.SnapshotEntries = DefaultSnapshotEntries
	}
	if c.SnapshotBytes == 0 {
		c.SnapshotBytes = DefaultSnapshotBytes
	}
	if c.AwayBytes == 0 {
		c.AwayBytes = DefaultAwayBytes
	}
	if c.SnapshotEvery == 0 {
		c.SnapshotEvery = DefaultSnapshotEvery
	}
	if c.SnapshotsKept == 0 {
		c.SnapshotsKept = DefaultSnapshotsKept
	}
}

// snapshots takes a snapshot whenever one is due, until the replica ends.
func (s *storage) snapshots() {
	last, taken, asked := consensus.Position{}, time.Now(), time.Time{}
	if all := s.journal.Snapshots(); len(all) > 0 {
		last = all[0].At
	}
	var took time.Duration // to save the last one; 0: it was copied
	from := last.Offset    // where the journal ended when the last one was begun
	seen := map[int]memberSeen{}
	for _, m := range s.r.others() { // what one that is away has is not known
		seen[m.ID] = memberSeen{at: taken}
	}
	for every := time.NewTicker(snapshotLook); ; s.saving.Store(false) {
		select {
		case <-s.ended:
			every.Stop()
			return
		case <-every.C:
		}
		s.look(seen)
		s.saving.Store(true) // before the look at running: a replica that leaves waits for it
		status := s.r.Status()
		if !s.r.running.Load() || !status.State || s.journal.Err() != nil {
			continue
		}
		if s.gap.Load() {
			if at, err := s.beginAnew(); err == nil {
				last, from, taken = at, at.Offset, time.Now()
				s.keep(at.Index) // so that the Keeper notes its gap at once
			} else if !errors.Is(err, errCopying) && !errors.Is(err, ErrStopping) {
				s.failed(err)
			}
			continue
		}
		end, since := s.journal.Last(), consensus.Position{Index: last.Index, Offset: max(from, last.Offset)}
		if !s.due.Load() && !s.r.cfg.snapshotDue(since, end, time.Since(taken), took) &&
			!s.r.cfg.turnHasCome(s.r.Members().Members, since, end, taken, time.Now(), took) {
			continue
		}
		var at consensus.Position
		var err error
		if follows := status.Leader != s.r.cfg.ID; follows || !s.followed() {
			began := time.Now()
			at, err = s.snapshot(follows, nil)
			took = time.Since(began)
		} else if time.Since(asked) >= copyEvery {
			at, err = s.copySnapshot(last)
			asked, took = time.Now(), 0
		} else {
			continue
		}
		if errors.Is(err, errCopying) || errors.Is(err, ErrStopping) || errors.Is(err, ErrGone) || errors.Is(err, context.Canceled) {
			continue
		}
		taken = time.Now()
		s.due.Store(false)
		if err == nil {
			last, from = at, end.Offset
			s.rebuildFailed.Store(false) // the next copy begins here
			if kept, prune := s.keep(at.Index); prune {
				err = s.journal.Prune(s.r.cfg.SnapshotsKept, min(kept, needed(seen, last, s.r.cfg.AwayBytes)))
			}
		} else {
			took = snapshotPause // a disk that is full is not tried again at once
		}
		s.failed(err)
	}
}

// snapshotDue tells whether the entries behind the last snapshot are worth a new one.
func (c *Config) snapshotDue(last, now consensus.Position, since, took time.Duration) bool {
	if now.Index <= last.Index {
		return false
	}
	return now.Index-last.Index >= c.SnapshotEntries || since >= c.SnapshotEvery ||
		now.Offset-last.Offset >= c.SnapshotBytes && since >= min(snapshotRest*took, snapshotPause)
}

// turnHasCome tells whether a snapshot is taken early, so that the members take theirs at different
// moments. Each member has its own phase in the periods of SnapshotBytes and of SnapshotEvery. All
// count the same offsets and have about the same time, so they need not ask each other.
func (c *Config) turnHasCome(members []Member, last, now consensus.Position, taken, clock time.Time, took time.Duration) bool {
	place := slices.IndexFunc(members, func(m Member) bool { return m.ID == c.ID })
	passed := func(from, to, period uint64) bool {
		phase := period / uint64(len(members)) * uint64(place)
		return to >= from && to-from >= period/2 && (from+phase)/period != (to+phase)/period
	}
	if len(members) < 2 || place < 0 || now.Index <= last.Index {
		return false
	}
	return passed(uint64(taken.UnixNano()), uint64(clock.UnixNano()), uint64(c.SnapshotEvery)) ||
		passed(last.Offset, now.Offset, c.SnapshotBytes) && clock.Sub(taken) >= min(snapshotRest*took, snapshotPause)
}

// failed passes on why there is no new snapshot. The replica continues: its journal has the
// entries.
func (s *storage) failed(err error) {
	if err != nil && s.r.cfg.SnapshotFailed != nil {
		s.r.cfg.SnapshotFailed(err)
	}
}

// followed tells whether another member runs and can take snapshots.
func (s *storage) followed() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for id := range s.queues {
		if i, answers := s.member.Peer(id); answers && i.Lives && i.Counts {
			return true
		}
	}
	return false
}

// memberSeen is what a member's journal had, and when that was known.
type memberSeen struct {
	last consensus.Position
	at   time.Time
}

func (s *storage) look(seen map[int]memberSeen) {
	s.mu.Lock()
	defer s.mu.Unlock()
	lent, awaited := s.lent.Load(), false
	for id := range s.queues {
		if _, is := s.r.Members().Member(id); !is {
			delete(seen, id)
			continue
		}
		i, answers := s.member.Peer(id)
		if answers && i.Counts {
			seen[id] = memberSeen{i.Last, time.Now()}
		}
		awaited = awaited || lent != nil && id != s.r.cfg.ID && (!i.Counts || i.Last.Index < lent.last.Index)
	}
	delete(seen, borrower)
	if awaited {
		seen[borrower] = *lent
	} else {
		s.lent.CompareAndSwap(lent, nil)
	}
}

// borrower stands for the members that take a state from here. No member has this id.
const borrower = 0

// lend has the journal keep what follows a state that another member takes, as it does for a member
// that is away: over a far link, the transfer may outlast several snapshots.
func (s *storage) lend(state consensus.Position) {
	if old := s.lent.Load(); old == nil || !old.awaited(state, s.r.cfg.AwayBytes) {
		s.lent.Store(&memberSeen{state, time.Now()})
	}
}

// awaited tells whether a journal that reaches last keeps its entries for the member.
func (m memberSeen) awaited(last consensus.Position, atMost uint64) bool {
	return time.Since(m.at) < awayFor && last.Offset-min(m.last.Offset, last.Offset) <= atMost
}

// needed is the last entry that no other member needs from this journal. One that has been away for
// too long, or lacks too much, takes the whole state.
func needed(seen map[int]memberSeen, last consensus.Position, atMost uint64) uint64 {
	index := last.Index
	for _, m := range seen {
		if m.awaited(last, atMost) {
			index = min(index, m.last.Index)
		}
	}
	return index
}

// snapshot saves the state. then, if not nil, is called on the loop at the moment that the state
// belongs to. With asFollower, a replica that leads or comes to lead gives up with errCopying.
func (s *storage) snapshot(asFollower bool, then func()) (at consensus.Position, err error) {
	r := s.r
	var c capture
	err = ErrStopping
	r.Do(func() {
		if asFollower && r.node.Leading() { // the status may not show it yet
			err = errCopying
			return
		}
		if c, err = r.capture(""); err == nil && then != nil {
			then()
		}
	})
	if err == nil {
		err = r.copyCaptured(c, asFollower)
	}
	if err != nil {
		return c.at, err
	}
	if t, ok := c.state.(Trimmer); ok {
		t.Trim()
	}
	about := journal.Snapshot{At: c.at, Epoch: s.runs.Load(), Version: s.version(), Members: c.members}
	return c.at, s.journal.SaveSnapshotAs(about, s.pacedFrom(c.at, c.state))
}

// pacedFrom paces the saving of the state at a position. That ends when the journal needs the
// snapshot. It is late when the journal has grown so much that a restart would take longer. A
// replica that leaves its epoch gives up any other snapshot, because a takeover would wait for it.
func (s *storage) pacedFrom(at consensus.Position, state io.WriterTo) io.WriterTo {
	rest := func(d time.Duration) bool { return !s.r.leaving.Load() && s.rest(d) }
	return &pacedState{pacer: pacer{rest: rest, ratio: savingRest}, state: state,
		urgent: func() bool { return s.gap.Load() || s.due.Load() },
		late:   func() bool { return s.journal.Last().Offset > at.Offset+s.r.cfg.SnapshotBytes/4 }}
}

// firstSnapshot saves the state that the first entry follows: a later start may come with another
// configuration. The loop does not run.
func (s *storage) firstSnapshot(base consensus.Position) error {
	if base.Index > 0 || len(s.journal.Snapshots()) > 0 {
		return nil
	}
	state, err := s.r.app.State("")
	if err == nil {
		err = state.Copy()
	}
	if err == nil {
		err = s.journal.SaveSnapshot(base, 1, s.version(), state)
	}
	return err
}

// join makes the journal count for the cluster, once it has everything that was decided when the
// replica became a voter. Before that, it might lack entries that only its predecessor had on disk.
func (s *storage) join(m *epoch.Member, status *Status) {
	record := m.Record()
	admitted := status.Voter || status.NonVoter && status.Role == consensus.Follower.String()
	if record.Log == record.Begun.Number && !record.Broken && !record.Stale || !admitted || !status.State || s.gap.Load() {
		return
	}
	if s.admitted.Load() == 0 {
		s.admitted.Store(max(status.Decided, 1))
	}
	if s.journal.Stored() >= s.admitted.Load() {
		m.Joined()
	}
}

// savedState returns a snapshot from disk, the newest one up to the entry until, for a member that
// needs a state while no replica runs, or a newer one than it has. after is "" or the entry of that
// one.
func (s *storage) savedState(until uint64, after string) (io.WriterTo, error) {
	has, _ := strconv.ParseUint(after, 10, 64)
	for _, snapshot := range s.journal.Snapshots() {
		if after != "" && snapshot.At.Index <= has {
			break
		}
		if snapshot.At.Index <= until {
			state, err := snapshot.Open()
			if err != nil {
				return nil, err
			}
			return &savedState{carriedState(snapshot.At, snapshot.Members, stream{state}), state}, nil
		}
	}
	return nil, fmt.Errorf("%w: there is no snapshot up to entry %d", ErrGone, until)
}

type savedState struct {
	carried
	state io.Closer
}

func (s *savedState) WriteTo(w io.Writer) (int64, error) {
	defer s.state.Close()
	return s.carried.WriteTo(w)
}
