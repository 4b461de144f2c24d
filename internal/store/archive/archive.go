package archive

import (
	"fmt"
	"iter"
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"exchange/internal/wait"
)

// Options say where an archive is, and what it keeps.
type Options struct {
	// Dir is made when the first block is saved. Its parent has to exist.
	Dir string
	// Sources lists the streams that are to be saved now.
	Sources func() []Source
	// ExpiredParts, if not nil, returns the serial number below which no part is needed (parts.go).
	ExpiredParts func() uint64
	// MaxBytes is how much all streams may take at present. Beyond it the largest one is removed.
	MaxBytes func() int64
	Peers    iter.Seq[Peer] // nil: there are none
	// GiveWay, if not nil, tells whether others need the processors just now. Then older blocks are
	// neither checked nor fetched; new ones are saved later, by 100 ms at most.
	GiveWay func() bool
	// Warn gets a notice of what was removed, and errors of the disk: one of these in warnEvery.
	Warn func(error)
}

const (
	saveEvery  = 50 * time.Millisecond
	fetchEvery = 50 * time.Millisecond
	syncEvery  = time.Second
	warnEvery  = 10 * time.Second
)

// Archive is the archive of one replica. Any goroutine may call it.
type Archive struct {
	o        Options
	buffer   []byte // of save
	bytes    atomic.Int64
	warnedAt atomic.Int64 // ns since the Unix epoch
	closed   atomic.Bool
	done     chan struct{}
	running  sync.WaitGroup

	mu      sync.Mutex
	streams map[string]*stream
}

// New makes an archive that can be read. Nothing is saved before Start.
func New(o Options) *Archive {
	if o.GiveWay == nil {
		o.GiveWay = func() bool { return false }
	}
	return &Archive{o: o, done: make(chan struct{}), streams: map[string]*stream{}}
}

// Start begins the work in the background. Saving waits neither for a sync nor for a peer: memory
// would drop what is not saved yet.
func (a *Archive) Start() {
	a.repeat(saveEvery, a.save)
	a.repeat(fetchEvery, a.fetchOlder)
	a.repeat(syncEvery, func() {
		a.sync()
		a.forgetEnded()
		a.makeRoom()
	})
}

// Close ends that work.
func (a *Archive) Close() {
	if !a.closed.Swap(true) {
		close(a.done)
	}
	a.running.Wait()
}

// Bytes is how much the archive took on disk a moment ago.
func (a *Archive) Bytes() int64 { return a.bytes.Load() }

func (a *Archive) repeat(every time.Duration, work func()) {
	a.running.Go(func() {
		for tick := wait.Tick(every); ; work() {
			select {
			case <-tick:
				tick = wait.Tick(every) // work that takes longer than the period continues at once
			case <-a.done:
				return
			}
		}
	})
}

func (a *Archive) save() {
	patience := time.Now().Add(saveEvery)
	waits := func() bool { return a.o.GiveWay() && time.Now().Before(patience) }
	for _, source := range a.o.Sources() {
		for waits() {
			time.Sleep(saveEvery / 4)
		}
		var err error
		a.buffer, err = a.stream(source.Name()).save(source, a.buffer, a.o.GiveWay, waits)
		a.warn(err)
	}
}

func (a *Archive) sync() {
	for _, s := range a.all() {
		if !a.closed.Load() && s.unsynced.Swap(false) {
			a.warn(s.files.sync())
		}
	}
}

// current tells which streams have a source now. The files of others are of an earlier day.
func (a *Archive) current() map[string]bool {
	names := map[string]bool{}
	for _, source := range a.o.Sources() {
		names[source.Name()] = true
	}
	return names
}

// forgetEnded lets go of the sources that have ended, and so of their memory.
func (a *Archive) forgetEnded() {
	current := a.current()
	for _, s := range a.all() {
		s.mu.Lock()
		if s.source != nil && !current[s.name] && !a.current()[s.name] { // it may just have begun
			s.source = nil
		}
		s.mu.Unlock()
	}
}

// makeRoom removes streams if all take too much: those that have ended, or else the largest. So a
// session that floods the archive loses its own reports, not those of others.
func (a *Archive) makeRoom() {
	all, total := sizes(a.o.Dir), int64(0)
	a.removeExpired(all)
	for _, size := range all {
		total += size
	}
	a.bytes.Store(total)
	most := a.o.MaxBytes()
	if total <= most {
		return
	}
	current, largest := a.current(), toRemove(all)
	maps.DeleteFunc(all, func(name string, _ int64) bool { return current[name] })
	for ended := range all {
		a.warn(a.stream(ended).drop())
	}
	if len(all) == 0 {
		a.warn(a.stream(largest).drop())
		a.warn(a.files(largest).noteRemoved())
		a.o.Warn(fmt.Errorf("%s was removed: the archive has %d bytes, and the limit is %d", largest, total, most))
	}
}

func (a *Archive) warn(err error) {
	if err == nil {
		return
	}
	if now := time.Now().UnixNano(); time.Duration(now-a.warnedAt.Load()).Abs() >= warnEvery {
		a.warnedAt.Store(now)
		a.o.Warn(err)
	}
}

func (a *Archive) files(name string) files { return files(filepath.Join(a.o.Dir, name)) }

func (a *Archive) stream(name string) *stream {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.streams[name] == nil {
		a.streams[name] = &stream{name: name, files: a.files(name)}
	}
	return a.streams[name]
}

func (a *Archive) all() []*stream {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Collect(maps.Values(a.streams))
}
