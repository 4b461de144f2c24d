package ledger

import (
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"exchange/consensus/journal"
	"exchange/internal/records"
)

// Source is what a Reader needs of a replica that has a journal. Run calls the functions, and
// queries call Warn too.
type Source struct {
	JournalDir string
	// DraftBytes is how much memory the replica can spare for items that are not written yet.
	DraftBytes int
	// Open opens the replica's records. Journal and Lasting are as in records.Sender.
	Open    func() (*records.Reader, error)
	Journal func(after uint64) (*journal.Reader, error)
	Lasting func() uint64
	// Needed reports whether the market has funds or web sessions. No other one pays for a replay.
	Needed func() bool
	// Warn gets what keeps the files from being made or read.
	Warn func(error)
	// Keeper says why entries or files are missing. Without daily records, it is or returns nil.
	Keeper func() *records.Keeper
}

// ErrMaking says that the files have not come as far as a query needs. That happens after an
// upgrade or a start with many entries to replay, and after files were lost.
var ErrMaking = errors.New("this replica is still making its statements from the records; another one may have them")

// longestWait is how long a query waits for the files. It is less than the 10 s that ccxt waits.
const longestWait = 8 * time.Second

// store is what the queries and the maker share.
type store struct {
	Source
	shelf  shelf
	wake   chan struct{}
	needed atomic.Bool
	// asked counts the requests for a review, and reviewed is the last one whose first step is
	// done. While they differ, the shelf may have items that the cluster has given up.
	asked, reviewed atomic.Uint64
	// filling: the maker may still close a hole.
	filling atomic.Bool

	damagedMu sync.Mutex
	damaged   map[*segment]bool
}

func (s *store) askForReview() {
	s.asked.Add(1)
	s.wakeMaker()
}

func (s *store) wakeMaker() {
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
		s.askForReview()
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

// reach returns the last command whose items the store can give at once.
func (s *store) reach() uint64 {
	s.shelf.mu.RLock()
	defer s.shelf.mu.RUnlock()
	if s.asked.Load() != s.reviewed.Load() || s.filling.Load() {
		return 0
	}
	return s.shelf.end().Command
}

// result has the items of a search.
type result struct {
	items []item
	// lacks is the newest hole that may have had some of them; nil: the items are whole.
	lacks *hole
}

// find runs a search when the shelf has the items of all commands up to one.
func (s *store) find(wanted search, command uint64) (result, error) {
	deadline := time.Now().Add(longestWait)
	for pause := 200 * time.Microsecond; ; pause = min(2*pause, 50*time.Millisecond) {
		r, err := s.try(wanted, command)
		if !errors.Is(err, ErrMaking) || time.Now().After(deadline) {
			return r, err
		}
		s.needed.Store(true)
		s.wakeMaker()
		time.Sleep(pause)
	}
}

func (s *store) try(wanted search, command uint64) (r result, _ error) {
	s.shelf.mu.RLock()
	defer s.shelf.mu.RUnlock()
	if s.asked.Load() != s.reviewed.Load() || s.shelf.end().Command < command {
		return r, ErrMaking
	}
	g, err := s.shelf.find(&wanted)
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
	for _, h := range s.shelf.holes() {
		if wanted.needs(&h.from, &h.to) && !s.shelf.rulesOut(&h, &wanted) {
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
