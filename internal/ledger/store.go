package ledger

import (
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"exchange/consensus/journal"
	"exchange/internal/records"
)

// Source gives a Reader access to a replica's journal and daily records. The goroutine of
// Reader.Run calls the functions. Queries also call Warn and Keeper, from their own goroutines.
type Source struct {
	JournalDir string
	// MemtableBytes is how many bytes of items are buffered in memory before they are written to a
	// file.
	MemtableBytes int
	// Open opens the replica's records. Journal returns a reader for the journal entries after the
	// given index. Lasting returns the index of the last entry that may be replayed, or 0 if no
	// entry may be replayed yet.
	Open    func() (*records.Reader, error)
	Journal func(after uint64) (*journal.Reader, error)
	Lasting func() uint64
	// Needed reports whether the market has funds or REST sessions. The replay starts only when
	// Needed returns true or a query needs the segments, so other markets do not pay for it.
	Needed func() bool
	// Warn is called with each error that occurs while segment files are built or read.
	Warn func(error)
	// Keeper returns the keeper of the daily records, which knows why log entries are missing. If
	// the replica has no daily records, Keeper is nil or returns nil.
	Keeper func() *records.Keeper
}

// ErrMaking means that the segments which a query needs have not been built yet. This happens when
// many log entries must be replayed after a start or an upgrade, and after segment files were lost.
var ErrMaking = errors.New("this replica is still making its statements from the records; another one may have them")

// longestWait is how long a query waits for its segments to be built. It is shorter than the
// 10-second timeout of the client library ccxt.
const longestWait = 8 * time.Second

// store holds the state that the queries share with the builder goroutine.
type store struct {
	Source
	catalog catalog
	wake    chan struct{}
	needed  atomic.Bool
	// asked counts the requests to reconcile the segments with the records. The builder copies that
	// count to reconciled when it has removed the stale segments. While the two counts differ,
	// queries must not use the catalog, because it may have items of discarded log entries.
	asked, reconciled atomic.Uint64
	// filling is true while the builder is rebuilding missing segments, so a hole may be temporary.
	filling atomic.Bool
	// begun is set once the builder has done all that it can after a start (Reader.Making).
	begun atomic.Bool

	damagedMu sync.Mutex
	damaged   map[*segment]bool
}

func (s *store) askToReconcile() {
	s.asked.Add(1)
	s.wakeBuilder()
}

func (s *store) wakeBuilder() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

func (s *store) reportDamage(g *segment, why error) {
	s.damagedMu.Lock()
	defer s.damagedMu.Unlock()
	if !s.damaged[g] {
		s.damaged[g] = true
		s.Warn(why)
		s.askToReconcile()
	}
}

func (s *store) takeDamaged() (all []*segment) {
	s.damagedMu.Lock()
	defer s.damagedMu.Unlock()
	for g := range s.damaged {
		all = append(all, g)
	}
	clear(s.damaged)
	return all
}

// lastCommand returns the index of the last command that the segments cover. It returns 0 while the
// segments are being checked or rebuilt.
func (s *store) lastCommand() uint64 {
	s.catalog.mu.RLock()
	defer s.catalog.mu.RUnlock()
	if s.asked.Load() != s.reconciled.Load() || s.filling.Load() {
		return 0
	}
	return s.catalog.end().Command
}

type result struct {
	items []item
	// lacks is the newest hole that may hide matching items. It is nil if the result is complete.
	lacks *hole
}

// find waits until the segments cover the command with the given index, and then runs the search.
// It returns ErrMaking if the segments are not ready within longestWait.
func (s *store) find(wanted search, command uint64) (result, error) {
	deadline := time.Now().Add(longestWait)
	for pause := 200 * time.Microsecond; ; pause = min(2*pause, 50*time.Millisecond) {
		r, err := s.try(wanted, command)
		if !errors.Is(err, ErrMaking) || time.Now().After(deadline) {
			return r, err
		}
		s.needed.Store(true)
		s.wakeBuilder()
		time.Sleep(pause)
	}
}

func (s *store) try(wanted search, command uint64) (r result, _ error) {
	s.catalog.mu.RLock()
	defer s.catalog.mu.RUnlock()
	if s.asked.Load() != s.reconciled.Load() || s.catalog.end().Command < command {
		return r, ErrMaking
	}
	g, err := s.catalog.find(&wanted)
	if errors.Is(err, errDamaged) {
		s.reportDamage(g, err)
		return r, ErrMaking
	} else if err != nil {
		return r, err
	}
	if wanted.passed > maxPassed {
		return r, ErrTooWide
	}
	r.items = wanted.found
	for _, h := range s.catalog.holes() {
		if wanted.needs(&h.from, &h.to) && !s.catalog.rulesOut(&h, &wanted) {
			r.lacks = &h
		}
	}
	if r.lacks != nil && s.filling.Load() {
		return result{}, ErrMaking
	}
	if err := s.refusalFor(r.lacks); err != nil {
		return result{}, err
	}
	return r, nil
}
