package journal

import (
	"fmt"
	"path/filepath"

	"exchange/internal/planted"
)

// prepared is the file of the next segment while it is made in the background. Writing zeros to all
// of it takes longer than a group may wait.
type prepared struct {
	size int64
	done chan struct{}
	file File
	err  error
}

// Names of files that are no segments yet. Open removes them.
const (
	preparedName = "next" + segmentSuffix + newSuffix
	longName     = "long" + segmentSuffix + newSuffix // for a record that needs more room
)

// prepare begins to make the file of the next segment. The first one is small, so that Open is
// fast, and each is a quarter larger than the one before it until they have the size asked for: the
// zeros share the disk with the records.
func (j *Journal) prepare() {
	p := &prepared{size: min(max(firstSegment, (j.size+j.size/4)&^(segmentPage-1)), j.o.SegmentBytes), done: make(chan struct{})}
	j.ready = p
	work := func() {
		p.file, p.err = j.disk.Create(filepath.Join(j.dir, preparedName), p.size)
		close(p.done)
	}
	if j.o.Manual {
		work()
	} else {
		go work()
	}
}

// takePrepared returns a file of zeros, its name and its size, with room for a record of that size.
func (j *Journal) takePrepared(record int64) (f File, name string, size int64, err error) {
	if j.ready == nil {
		j.prepare()
	}
	size = segmentPage + record + marksBytes
	if size > j.ready.size {
		name = filepath.Join(j.dir, longName)
		f, err = j.disk.Create(name, size)
		return f, name, size, err
	}
	p := j.ready
	<-p.done
	j.ready = nil
	return p.file, filepath.Join(j.dir, preparedName), p.size, p.err
}

// dropPrepared removes the prepared file, if there is one.
func (j *Journal) dropPrepared() {
	if p := j.ready; p != nil {
		<-p.done
		if p.err == nil {
			p.file.Close()
		}
		_ = j.disk.Remove(filepath.Join(j.dir, preparedName)) // otherwise the next Open does
	}
}

// roll begins the next segment, with room for a record of that size.
func (j *Journal) roll(record int64) error {
	h := j.newest.header
	h.sequence, h.start, h.cut = h.sequence+1, j.end, false
	return j.begin(h, j.newest, record)
}

// begin makes a new segment the newest. It continues another one, or begins the journal anew if
// that is nil. It has its name only when it is complete, and counts when the name is lasting.
func (j *Journal) begin(h header, after *segment, record int64) error {
	h.previous, h.continues = 0, place{}
	if after != nil {
		h.previous, h.continues = after.sequence, after.place
	}
	f, from, size, err := j.takePrepared(record)
	if err != nil {
		return stopped(fmt.Errorf("create a segment: %w", err))
	}
	s := &segment{header: h, name: segmentName(j.dir, h.sequence)}
	if _, err = f.WriteAt(h.page(), 0); err == nil && !planted.Bug("segment named before it is synced") {
		err = f.Sync()
	}
	if err == nil {
		err = j.disk.Rename(from, s.name)
	}
	if err == nil && !planted.Bug("directory not synced after a rename") {
		err = j.disk.SyncDir(j.dir)
	}
	if err != nil {
		f.Close()
		return stopped(fmt.Errorf("create a segment: %w", err))
	}
	if j.file != nil {
		j.file.Close()
	}
	j.file, j.at, j.size, j.end, j.marked = f, segmentPage, size, h.start, true
	j.mu.Lock()
	defer j.mu.Unlock()
	if after == nil {
		j.oldest = s
	} else {
		after.next.Store(s)
	}
	if h.cut || after == nil { // records were dropped
		j.cuts++
	}
	j.newest, j.position = s, h.start
	return nil
}
