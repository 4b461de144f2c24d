// Package disk is a disk for drills, over that of the operating system. What a replica writes stays
// in its process until it is synced, so that kill -9 of the process does to the journal what a
// power cut does. On request the disk is slow, hangs, or is full.
//
// A request is the text of a file, which is read again and again: "slow 20ms" lets each sync take
// that much longer, "hang" blocks each sync until the request changes, and "full" refuses new files
// and syncs. An empty or missing file asks for nothing. The same file sets the replica's clock:
// "clock -25h".
package disk

import (
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"exchange/consensus/journal"
)

// disk is the layer.
type disk struct {
	journal.Disk
	request string // the file's name
}

// Over makes the disk. requests is the name of the file with requests.
func Over(under journal.Disk, requests string) journal.Disk { return disk{under, requests} }

func (d disk) asked() (word, value string) {
	text, _ := os.ReadFile(d.request)
	word, value, _ = strings.Cut(strings.TrimSpace(string(text)), " ")
	return word, value
}

// ClockError tells how far the file with requests wants the host's clock to be ahead.
func ClockError(requests string) func() time.Duration {
	return func() (ahead time.Duration) {
		if word, value := (disk{request: requests}).asked(); word == "clock" {
			ahead, _ = time.ParseDuration(value)
		}
		return ahead
	}
}

// Create refuses when the disk is to be full.
func (d disk) Create(name string, size int64) (journal.File, error) {
	if word, _ := d.asked(); word == "full" {
		return nil, &os.PathError{Op: "create", Path: name, Err: syscall.ENOSPC}
	}
	f, err := d.Disk.Create(name, size)
	return d.over(f, err)
}

// Open opens a file.
func (d disk) Open(name string) (journal.File, error) { return d.over(d.Disk.Open(name)) }

// Link gives a file a second name. Writes that wait reach both names at the next Sync, or neither.
func (d disk) Link(from, to string) error { return journal.Link(d.Disk, from, to) }

func (d disk) over(f journal.File, err error) (journal.File, error) {
	if err != nil {
		return nil, err
	}
	return &file{File: f, disk: d}, nil
}

// Memory goes with the process.
func (d disk) Memory(_ string, size int) (journal.Memory, error) {
	return journal.Memory{Bytes: make([]byte, size), Volatile: "this disk is for drills", Close: func(bool) error { return nil }}, nil
}

// file is a file whose last writes are not on the disk.
type file struct {
	journal.File
	disk disk

	mu      sync.Mutex
	waiting []write // in order
}

type write struct {
	at    int64
	bytes []byte
}

func (w *write) end() int64 { return w.at + int64(len(w.bytes)) }

// WriteAt keeps the bytes until the next Sync.
func (f *file) WriteAt(b []byte, at int64) (int, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.waiting = append(f.waiting, write{at, slices.Clone(b)})
	return len(b), nil
}

// ReadAt reads what was written last, synced or not.
func (f *file) ReadAt(b []byte, at int64) (n int, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	n, err = f.File.ReadAt(b, at)
	for i := range f.waiting {
		w := &f.waiting[i]
		from, to := max(at, w.at), min(at+int64(len(b)), w.end())
		if from >= to {
			continue
		}
		copy(b[from-at:to-at], w.bytes[from-w.at:])
		n = max(n, int(to-at))
	}
	if n == len(b) {
		err = nil
	}
	return n, err
}

// Size counts what waits.
func (f *file) Size() (int64, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	size, err := f.File.Size()
	for i := range f.waiting {
		size = max(size, f.waiting[i].end())
	}
	return size, err
}

// Truncate drops what waits behind the size.
func (f *file) Truncate(size int64) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.waiting = slices.DeleteFunc(f.waiting, func(w write) bool { return w.at >= size })
	for i := range f.waiting {
		w := &f.waiting[i]
		w.bytes = w.bytes[:min(int64(len(w.bytes)), size-w.at)]
	}
	return f.File.Truncate(size)
}

// Sync writes what waits. A process that is killed meanwhile leaves a part.
func (f *file) Sync() error {
	switch word, value := f.disk.asked(); word {
	case "slow":
		pause, _ := time.ParseDuration(value)
		time.Sleep(pause)
	case "hang":
		for word == "hang" {
			time.Sleep(10 * time.Millisecond)
			word, _ = f.disk.asked()
		}
	case "full":
		return syscall.ENOSPC
	}
	f.mu.Lock()
	for i := range f.waiting {
		if _, err := f.File.WriteAt(f.waiting[i].bytes, f.waiting[i].at); err != nil {
			f.mu.Unlock()
			return err
		}
	}
	f.waiting = f.waiting[:0]
	f.mu.Unlock()
	return f.File.Sync()
}
