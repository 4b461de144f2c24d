//go:build !linux

package thread

import (
	"runtime"
	"time"
)

// Turns sets the priority of a loop's thread on Linux. On this system it does nothing.
type Turns struct{}

// Begin does nothing on this system.
func (*Turns) Begin(bool) {}

// Hurry does nothing on this system.
func (*Turns) Hurry(int64) {}

// Calm does nothing on this system.
func (*Turns) Calm() {}

// Turn does nothing on this system.
func (*Turns) Turn(int64) {}

func (*Turns) makeCallerRealtime() {}

// Nap sleeps for d.
func Nap(d time.Duration) { time.Sleep(d) }

// Yield lets other goroutines run first.
func Yield() { runtime.Gosched() }
