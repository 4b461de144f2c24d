// Package bulk paces long work for readers of market data: snapshots, whole books, replays of the
// feed. All of it together gets a tenth of the host's processors, in short slices and in turns, so
// that orders do not wait for a processor however many readers ask. New connections have a
// second budget of that size.
package bulk

import (
	"runtime"
	"sync"
	"time"
)

const (
	part = 10
	// slice is how long work goes on without a pause, at least.
	slice = 200 * time.Microsecond
	// credit is how much unused time may be made up for: sleeps are about so much too long.
	credit = time.Millisecond
	// perByte is about what it takes to encode and send a byte.
	perByte = 4 * time.Nanosecond
	// perConnection is about what it takes to accept one and to answer its first request.
	perConnection = 200 * time.Microsecond
	// stepsPerLook is after how many steps Work reads the clock.
	stepsPerLook = 64
)

// budget says until when the time for such work is used up.
type budget struct {
	processors int
	mu         sync.Mutex
	until      time.Time
}

// Newcomers have a budget of their own: behind a hundred replays each would wait for all of them.
var (
	process   = budget{processors: runtime.GOMAXPROCS(0)}
	newcomers = budget{processors: runtime.GOMAXPROCS(0)}
)

// spend counts work, and gives how long the caller has to pause.
func (b *budget) spend(work time.Duration, now time.Time) time.Duration {
	b.mu.Lock()
	defer b.mu.Unlock()
	if earliest := now.Add(-credit); b.until.Before(earliest) {
		b.until = earliest
	}
	b.until = b.until.Add(work * part / time.Duration(b.processors))
	return max(b.until.Sub(now), 0)
}

// Send waits until so many bytes may be sent, and gives how long that was.
func Send(bytes int) time.Duration {
	pause := process.spend(time.Duration(bytes)*perByte, time.Now())
	time.Sleep(pause)
	return pause
}

// Admit counts a new connection, and gives how long the next one has to wait. A crowd that is let
// in at once stands before the readers of orders in the runtime's queue.
func Admit() time.Duration { return newcomers.spend(perConnection, time.Now()) }

// Work is one long computation. The zero value is ready.
type Work struct {
	steps int
	since time.Time
}

// Step is called for each order or message. It may sleep.
func (w *Work) Step() {
	if w.steps++; w.steps%stepsPerLook == 0 {
		w.Pace()
	}
}

// Pace is Step for larger steps, of some microseconds.
func (w *Work) Pace() {
	if now := time.Now(); w.since.IsZero() {
		w.since = now
	} else if took := now.Sub(w.since); took >= slice {
		time.Sleep(process.spend(min(took, 5*slice), now)) // for longer it had no processor
		w.since = time.Now()
	}
}
