// Package bulk limits the processor time of long work for readers of market data, such as
// snapshots, whole books and replays of the feed. All such work together gets a tenth of the host's
// processor time. It runs in short slices, and the readers take turns. So orders do not wait for a
// processor, however many readers there are. New connections have a separate budget of the same
// size.
package bulk

import (
	"runtime"
	"sync"
	"time"
)

const (
	// part is the divisor for a budget's share: each budget gets 1/part of the processor time.
	part = 10
	// slice is the minimum time for which a computation runs between two pauses.
	slice = 200 * time.Microsecond
	// credit is the most unused time that a budget saves up for later. It makes up for sleeps,
	// which last about this much longer than requested.
	credit = time.Millisecond
	// perByte is the estimated processor time to encode and send one byte.
	perByte = 4 * time.Nanosecond
	// perConnection is the estimated processor time to accept a connection and answer its first
	// request.
	perConnection = 200 * time.Microsecond
	// stepsPerClockRead is the number of calls of Work.Step between two readings of the clock.
	stepsPerClockRead = 64
)

// budget limits work to a share of the processor time. After each piece of work, the caller must
// pause until the time budget.until. The longer the work took, the further it moves that time
// forward.
type budget struct {
	processors int
	mu         sync.Mutex
	until      time.Time
}

// process is the budget for long work, and newcomers is the budget for new connections. They are
// separate, because otherwise each new connection would wait for all replays in progress.
var (
	process   = budget{processors: runtime.GOMAXPROCS(0)}
	newcomers = budget{processors: runtime.GOMAXPROCS(0)}
)

// spend charges the given processor time to the budget, and returns how long the caller must pause.
func (b *budget) spend(work time.Duration, now time.Time) time.Duration {
	b.mu.Lock()
	defer b.mu.Unlock()
	if earliest := now.Add(-credit); b.until.Before(earliest) {
		b.until = earliest
	}
	b.until = b.until.Add(work * part / time.Duration(b.processors))
	return max(b.until.Sub(now), 0)
}

// Send sleeps until the budget allows sending the given number of bytes. It returns the length of
// that pause.
func Send(bytes int) time.Duration {
	pause := process.spend(time.Duration(bytes)*perByte, time.Now())
	time.Sleep(pause)
	return pause
}

// Admit charges the budget for a new connection, and returns how long the caller must wait before
// it accepts the next one. If many connections were accepted at once, their goroutines would delay
// the goroutines that read orders.
func Admit() time.Duration { return newcomers.spend(perConnection, time.Now()) }

// Work paces one long computation. The zero value is ready to use.
type Work struct {
	steps int
	since time.Time
}

// Step counts one small step of the computation, such as one order or message. It sleeps from time
// to time to keep the computation within the budget.
func (w *Work) Step() {
	w.steps++
	if w.steps%stepsPerClockRead == 0 {
		w.Pace()
	}
}

// Pace is like Step, but reads the clock on every call. Use it for larger steps that take a few
// microseconds or more.
func (w *Work) Pace() {
	if now := time.Now(); w.since.IsZero() {
		w.since = now
	} else if took := now.Sub(w.since); took >= slice {
		// Charge at most five times the constant slice. Any time beyond that was probably spent
		// waiting for a processor.
		time.Sleep(process.spend(min(took, 5*slice), now))
		w.since = time.Now()
	}
}
