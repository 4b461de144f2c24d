package journal

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"exchange/consensus"
	"exchange/internal/planted"

	"golang.org/x/sys/unix"
)

// writer is the state of what writes segments.
type writer struct {
	file   File               // of the newest segment
	at     int64              // where the next record starts
	size   int64              // of the file
	end    consensus.Position // behind the last record written
	buf    []byte
	cached int       // bytes that were written since the system's cache was dropped
	marked bool      // no record has been written since the last mark
	ready  *prepared // the next segment's file
}

// markAfter is how long nothing is appended before a mark says that everything is synced. Until
// then, damage to the last group looks like a group that was being written when the power failed.
const markAfter = 100 * time.Millisecond

// cachedBytes is how much of a segment stays in the system's cache when nobody waits for syncs.
const cachedBytes = 2 << 20

// write is the journal's thread: it takes what is in the ring, writes it, and syncs it with one
// call. Records that arrive meanwhile are the next group.
func (j *Journal) write() {
	defer close(j.done)
	quiet := false // a mark says that everything is synced, or the journal has stopped
	for !j.stopping() {
		if j.Work() {
			quiet = false
			j.pause()
			continue
		}
		j.sleeper.prepare(sleeping)
		if j.ring.waiting() && j.Err() == nil || j.stopping() {
			j.sleeper.prepare(awake)
			continue
		}
		nap := markAfter
		if quiet {
			nap = time.Hour
		}
		j.sleeper.sleep(nap)
		if !j.ring.waiting() {
			j.Mark()
			quiet = true
		}
	}
	for j.Work() {
	}
}

func (j *Journal) stopping() bool {
	select {
	case <-j.stop:
		return true
	default:
		return false
	}
}

// pause lets records gather for the next sync. It uses a timer: after each long system call the Go
// runtime's monitor wakes some sixty times, which takes more of the processors than the sync.
func (j *Journal) pause() {
	if j.o.Every == 0 || j.ring.load(ringHead)-j.ring.load(ringTail) >= commitBytes {
		return
	}
	j.ring.populateAhead()
	select {
	case <-time.After(j.o.Every):
	case <-j.stop:
	}
}

// Work writes and syncs one group of records; false: there were none, or the journal has stopped.
// Only who set Options.Manual calls it.
func (j *Journal) Work() bool {
	return j.step(func() (bool, error) {
		begun := j.o.Now()
		worked, err := j.commit()
		if worked {
			j.since.Store(begun)
		}
		return worked, err
	})
}

// Mark writes that everything is synced, unless the last record says so. Only who set
// Options.Manual calls it, when nothing was appended for some time.
func (j *Journal) Mark() {
	j.step(func() (bool, error) {
		if j.marked {
			return false, nil
		}
		return false, j.mark(kindMark)
	})
}

// step runs a part of the writer's work, unless the journal has stopped.
func (j *Journal) step(work func() (bool, error)) bool {
	if j.Err() != nil {
		return false
	}
	j.writing.Lock()
	worked, err := work()
	j.writing.Unlock()
	if err != nil {
		j.fail(err)
	}
	if (worked || err != nil) && j.o.Notify != nil {
		j.o.Notify()
	}
	return worked && err == nil
}

// fail stops the journal for good. The first error stays.
func (j *Journal) fail(err error) { j.failure.CompareAndSwap(nil, &err) }

// commit writes a group of records from the ring and syncs it. Only then it is stored.
func (j *Journal) commit() (worked bool, err error) {
	at, head := j.ring.load(ringTail), j.ring.load(ringHead)
	if at == head {
		return false, nil
	}
	j.buf = slices.Grow(j.buf[:0], 2*int(min(head-at, commitBytes))) // not by quarters, record by record
	end := j.end
	for at != head && len(j.buf) < commitBytes {
		r, next, ok := j.ring.read(at, head)
		if !ok {
			return false, errors.New("the journal has stopped: its memory was overwritten; restart the replica")
		}
		s := stored{Record: r, before: end.Chain, unsynced: uint32(r.After.Index - 1 - j.end.Index)}
		if !s.follows(end) || !s.chained() {
			return false, fmt.Errorf("the journal has stopped: record %d does not follow record %d, or its chain is not that of its payload", r.After.Index, end.Index)
		}
		if j.at+int64(len(j.buf)+s.size()+marksBytes) > j.size {
			if len(j.buf) > 0 {
				break
			}
			if err := j.roll(int64(s.size())); err != nil {
				return false, err
			}
		}
		j.buf = s.appendTo(j.buf)
		end, at = r.After, next
	}
	if planted.Bug("ring released before the sync") {
		j.ring.release(at, j.end.Index)
	}
	if err := j.put(end); err != nil {
		return false, err
	}
	j.marked = false
	j.ring.release(at, end.Index)
	j.cached += len(j.buf)
	if j.o.Every > 0 && j.cached >= cachedBytes {
		j.file.DropCache()
		j.cached = 0
	}
	if j.at > j.size/2 && j.ready == nil {
		j.prepare()
	}
	return true, nil
}

// marksBytes is the room behind the last record of a segment: for a mark, and for two when the
// journal is closed.
const marksBytes = 3 * recordBytes

// mark writes a mark behind the last record.
func (j *Journal) mark(kind uint32) error {
	s := stored{Record: Record{After: j.end}, kind: kind, before: j.end.Chain}
	j.buf = s.appendTo(j.buf[:0])
	if kind == kindClosed { // twice: one damaged bit must not make it look like a power cut
		j.buf = s.appendTo(j.buf)
	}
	j.marked = true
	return j.put(j.end)
}

// put writes the buffer behind the last record and syncs it. After an error nobody knows what the
// disk has, and a second sync that succeeds does not tell. So nothing is tried again.
func (j *Journal) put(end consensus.Position) error {
	if planted.Bug("stored before the sync") {
		_ = j.file.Sync()
	}
	if _, err := j.file.WriteAt(j.buf, j.at); err != nil {
		return stopped(err)
	}
	if planted.Bug("stored before the sync") {
		// It is synced with the next group.
	} else if err := j.file.Sync(); err != nil && !(planted.Bug("failed sync tried again") && j.file.Sync() == nil) {
		return stopped(err)
	}
	j.at += int64(len(j.buf))
	j.end = end
	j.mu.Lock()
	j.position = end
	j.mu.Unlock()
	j.stored.Store(end.Index)
	return nil
}

// stopped says why the journal has stopped and what to do.
func stopped(err error) error {
	if errors.Is(err, unix.ENOSPC) || errors.Is(err, unix.EDQUOT) {
		return fmt.Errorf("the journal has stopped: %w; free space on its disk, then restart the replica", err)
	}
	return fmt.Errorf("the journal has stopped: %w; check the disk, then restart the replica", err)
}

// finish writes that the journal was closed.
func (j *Journal) finish() error {
	if err := j.mark(kindClosed); err != nil {
		return err
	}
	_ = j.file.Truncate(j.at) // the rest is zeros
	return nil
}
