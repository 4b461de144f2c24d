//go:build !linux

package thread

import (
	"runtime"
	"time"
)

// Turns sets the priority of a loop's thread; on this system it does nothing.
type Turns struct{}

// Begin sets up the calling thread.
func (*Turns) Begin(bool) {}

// Hurry does nothing on this system.
func (*Turns) Hurry(int64) {}

// Calm does nothing on this system.
func (*Turns) Calm() {}

// Turn is called at the beginning of each turn.
func (*Turns) Turn(int64) {}

func (*Turns) aheadHere() {}

// Nap sleeps.
func Nap(d time.Duration) { time.Sleep(d) }

// Yield lets other threads run first.
func Yield() { runtime.Gosched() }
