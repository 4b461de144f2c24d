package oldids

import (
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"exchange/book"
)

// Options say where a store is, and whom it tells what.
type Options struct {
	// Dir has the files; its parent has to exist. Empty: they stay in memory.
	Dir   string
	Peers iter.Seq[Peer] // nil: there are none
	// Go runs slow work, nil: in a goroutine of its own. Simulations do it at once.
	Go func(work func())
	// Stopping tells whether the replica ends; what waits for disks and peers gives up then.
	Stopping func() bool
	// Before is how many replicas write a table before this one does; nil: none.
	Before func() int
	// Warn reports damage, Fail a file that cannot be written: the replica has to end.
	Warn, Fail func(error)
}

// Store has the files of one replica. Any goroutine may call it. Keep, Has and View wait for
// nothing but a short lock.
type Store struct {
	o       Options
	folder  folder
	paced   bool
	running sync.WaitGroup
	closed  atomic.Bool
	hurried atomic.Bool   // the tables that Keep has got so far wait for no turn
	changes atomic.Uint64 // rises when a view would have other parts

	mu      sync.Mutex
	files   map[uint64]*index
	writing map[uint64]*book.IDTable
	// fetching are the files that come from a peer now, needed those that a state has forgotten:
	// the replica's, and one that it loads. unused says since when others are not.
	fetching map[uint64]bool
	needed   [2][]uint64
	unused   map[uint64]time.Time
}

const (
	// writingAtOnce bounds the tables that wait in memory for the disk.
	writingAtOnce = 4
	// Writing rests for restFor after each workFor, since orders need the processors.
	workFor, restFor = 500 * time.Microsecond, 500 * time.Microsecond
	// turnPerID is about how long a replica takes to write an id, with its rests.
	turnPerID = 2 * time.Microsecond
	// keptUnused is how long the files of an earlier day stay: a power cut may undo the day's end.
	keptUnused = 10 * time.Minute
	lookEvery  = 5 * time.Millisecond
)

var errStopping = errors.New("the replica stops")

// New makes a store. It reads nothing yet.
func New(o Options) *Store {
	s := &Store{o: o, folder: directory(o.Dir), paced: o.Go == nil, files: map[uint64]*index{},
		writing: map[uint64]*book.IDTable{}, fetching: map[uint64]bool{}, unused: map[uint64]time.Time{}}
	if o.Dir == "" {
		s.folder = new(memory)
	}
	if o.Go == nil {
		s.o.Go = s.running.Go
	}
	return s
}

// Close waits until nothing is written or read any more.
func (s *Store) Close() {
	s.closed.Store(true)
	s.running.Wait()
}

// Go runs slow work as the store does.
func (s *Store) Go(work func()) { s.o.Go(work) }

func (s *Store) stopped() error {
	if s.closed.Load() || s.o.Stopping() {
		return errStopping
	}
	return nil
}

// Keep begins to write a table that Market.Sealed has just given, unless that has been done.
func (s *Store) Keep(t *book.IDTable) {
	s.mu.Lock()
	known, behind := s.files[t.Mark()] != nil || s.writing[t.Mark()] != nil, len(s.writing)
	if !known {
		s.hurried.Store(len(s.writing) > 0)
		t.Hold()
		s.writing[t.Mark()] = t
	}
	s.mu.Unlock()
	switch {
	case known:
	case behind >= writingAtOnce:
		s.o.Fail(fmt.Errorf("%d tables of client ids wait for the disk of %s: it is too slow", behind, s.o.Dir))
	default:
		s.o.Go(func() { s.write(t) })
	}
}

func (s *Store) write(t *book.IDTable) {
	mark := t.Mark()
	x, err := s.load(mark) // from before a restart
	if err != nil {
		for began := time.Now(); s.waitsForTurn(t.Len(), time.Since(began)); {
			time.Sleep(lookEvery)
		}
		err = s.folder.create(mark, func(w io.Writer) (err error) {
			x, err = encode(w, t, s.pacer())
			return err
		}, func(content) error { return nil })
	}
	if err != nil {
		if !errors.Is(err, errStopping) {
			s.o.Fail(fmt.Errorf("older client ids cannot be saved: %w; check the disk, then restart the replica", err))
		}
		return
	}
	s.add(x)
	s.mu.Lock()
	delete(s.writing, mark)
	s.mu.Unlock()
	t.Release()
}

// waitsForTurn tells whether a table with so many ids is still left unwritten. All replicas seal it
// at the same command, and write it in turn.
func (s *Store) waitsForTurn(ids int, waited time.Duration) bool {
	return s.paced && s.o.Before != nil && !s.hurried.Load() && s.stopped() == nil &&
		waited < time.Duration(s.o.Before()*ids)*turnPerID
}

// Hurry ends the wait for this replica's turn. So do Await, and a further table.
func (s *Store) Hurry() { s.hurried.Store(true) }

// pacer gives what long work calls between its steps.
func (s *Store) pacer() func() error {
	if !s.paced {
		return s.stopped
	}
	since := time.Now()
	return func() error {
		if time.Since(since) > workFor {
			time.Sleep(restFor)
			since = time.Now()
		}
		return s.stopped()
	}
}

func (s *Store) load(mark uint64) (*index, error) {
	file, err := s.folder.open(mark)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return readIndex(file, mark)
}

func (s *Store) add(x *index) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.files[x.mark] = x
	s.changes.Add(1)
}

// Has tells whether the file with a mark is on disk.
func (s *Store) Has(mark uint64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.files[mark] != nil
}

// Await waits until none of these tables is being written.
func (s *Store) Await(marks []uint64) error {
	for _, mark := range marks {
		for s.writes(mark) {
			s.Hurry()
			if err := s.stopped(); err != nil {
				return err
			}
			time.Sleep(lookEvery)
		}
	}
	return nil
}

func (s *Store) writes(mark uint64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.writing[mark] != nil
}

// Prune removes the files that no state has needed for some time.
func (s *Store) Prune(now time.Time) {
	for _, mark := range s.folder.list() {
		if s.expires(mark, now) {
			if err := s.folder.remove(mark); err != nil {
				s.o.Warn(err)
			}
		}
	}
}

func (s *Store) expires(mark uint64, now time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.writing[mark] != nil || slices.Contains(s.needed[0], mark) || slices.Contains(s.needed[1], mark) {
		delete(s.unused, mark)
		return false
	}
	if s.unused[mark].IsZero() {
		s.unused[mark] = now
	}
	if now.Sub(s.unused[mark]) < keptUnused {
		return false
	}
	delete(s.unused, mark)
	delete(s.files, mark)
	return true
}
