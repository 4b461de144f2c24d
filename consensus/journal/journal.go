package journal

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

// Options of a journal. The zero value is a usable one.
type Options struct {
	SegmentBytes int64 // size of a segment; 0: 64 MiB
	RingBytes    int64 // records that may wait for the disk, a power of two; 0: 64 MiB
	Disk         Disk  // nil: that of the operating system
	// Every is the least time between two syncs; 0: each begins as soon as there is something to
	// write. Fewer syncs take less of the processors.
	Every time.Duration
	// Notify is called by the journal's thread after each sync, and when the journal has stopped.
	Notify func()
	// Pause, if not nil, is called before each read of VerifySegment and DropDamagedSnapshots.
	Pause func()
	// Manual: the journal has no thread. Its owner calls Work and Mark, for example in a
	// simulation.
	Manual bool
	Now    func() int64 // a clock that never falls, ns; nil: that of the system

	// Label, of at most 8 bytes, begins the id of a new journal. Each segment has it, and
	// View.HasLabel finds it.
	Label string

	fills bool // see Fill
}

// Limits of a journal.
const (
	defaultSegment = 64 << 20
	firstSegment   = 4 << 20 // after Open
	defaultRing    = 64 << 20
	commitBytes    = 4 << 20 // written with one sync
)

func (o Options) withDefaults() Options {
	if o.SegmentBytes == 0 {
		o.SegmentBytes = defaultSegment
	}
	if o.RingBytes == 0 {
		o.RingBytes = defaultRing
	}
	if o.Disk == nil {
		o.Disk = osDisk{}
	}
	if o.Now == nil {
		o.Now = now
	}
	return o
}

// Journal is an open journal. Append, Truncate, Begin and Close are called by one goroutine, the
// replica's loop; everything else by any.
type Journal struct {
	files
	o      Options
	unlock func() error
	ring   *ring
	next   uint64 // the loop's: index that Append expects
	closed bool
	ended  End

	stored  atomic.Uint64
	last    atomic.Uint64 // index of the last record in the ring
	since   atomic.Int64  // when the oldest record that is not stored was appended, at the earliest
	failure atomic.Pointer[error]

	sleeper sleeper
	stop    chan struct{}
	done    chan struct{}

	repairing sync.Mutex // one Repair at a time

	writing sync.Mutex // what follows: the writer has it while it writes
	writer
}

// End says how the use of a journal ended before it was opened.
type End int

const (
	// EndNew says that there was no journal.
	EndNew End = iota
	// EndClosed says that it was closed: it has everything that was appended.
	EndClosed
	// EndKilled says that the process was killed and the host continued: it has everything, too.
	EndKilled
	// EndLost says that the host lost its power, or has no memory that outlasts a process. Records
	// that were appended and not stored may be missing.
	EndLost
)

func (e End) String() string {
	switch e {
	case EndNew:
		return "new"
	case EndClosed:
		return "closed"
	case EndKilled:
		return "killed"
	}
	return "lost"
}

// ErrClosed is the error of a journal after Close.
var ErrClosed = errors.New("the journal is closed")

// Ended says how the use before this one ended.
func (j *Journal) Ended() End { return j.ended }

// Unbroken tells whether the journal had everything that was appended when it was opened. Otherwise
// the last records may be missing: the host lost its power.
func (j *Journal) Unbroken() bool { return j.ended != EndLost }

// Volatile says why records that are not stored do not outlast the process; empty: they do.
func (j *Journal) Volatile() string { return j.ring.memory.Volatile }

// Stored is the index up to which everything is synced.
func (j *Journal) Stored() uint64 { return j.stored.Load() }

// Err says why the journal has stopped; nil: it has not. It never continues: after a failed sync
// nobody knows what the disk has.
func (j *Journal) Err() error {
	if err := j.failure.Load(); err != nil {
		return *err
	}
	return nil
}

// Behind says how many appended records are not stored yet, and for how long at most the oldest of
// them has waited.
func (j *Journal) Behind() (entries uint64, since time.Duration) {
	at := j.since.Load()
	last, stored := j.last.Load(), j.stored.Load()
	if last <= stored {
		return 0, 0
	}
	return last - stored, time.Duration(j.o.Now() - at)
}

var begun = time.Now()

// now is a clock that never falls, in ns.
func now() int64 { return int64(time.Since(begun)) }

// Append copies a record to where the journal's thread takes it from, and never waits. false: there
// is no room, because the disk is behind, or the journal has stopped. The record must follow the
// last one.
func (j *Journal) Append(r Record) bool {
	if r.After.Index != j.next {
		panic(fmt.Sprintf("journal: record %d appended in place of %d", r.After.Index, j.next))
	}
	if len(r.Payload) > j.ring.maximum {
		panic(fmt.Sprintf("journal: a payload of %d bytes; Options.RingBytes allows %d", len(r.Payload), j.ring.maximum))
	}
	if j.failure.Load() != nil || !j.ring.append(&r) {
		return false
	}
	if j.stored.Load() == j.next-1 {
		j.since.Store(j.o.Now())
	}
	j.last.Store(j.next)
	j.next++
	j.sleeper.wake()
	return true
}

// Close stores what was appended and ends the use of the journal. The error is that of Err, if the
// journal has stopped.
func (j *Journal) Close() error {
	if j.closed {
		return nil
	}
	j.closed = true
	if j.o.Manual {
		for j.Work() {
		}
	} else {
		close(j.stop)
		j.sleeper.wake()
		<-j.done
	}
	err := j.Err()
	if err == nil {
		j.writing.Lock() // with Options.Manual, another goroutine may have called Mark
		err = j.finish()
		j.writing.Unlock()
	}
	j.fail(ErrClosed)
	return errors.Join(err, j.release(err == nil))
}

// release gives back what the journal holds. whole: everything is stored.
func (j *Journal) release(whole bool) error {
	j.dropPrepared()
	err := j.ring.memory.Close(whole)
	if j.file != nil {
		err = errors.Join(err, j.file.Close())
	}
	return errors.Join(err, j.unlock())
}
