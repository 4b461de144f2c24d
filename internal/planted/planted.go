//go:build planted

package planted

import (
	"sync/atomic"
	"time"
)

var (
	current string
	shown   atomic.Bool
)

// patched reports whether the build has the patches. This package's own patch makes it true.
const patched = false

// Without the patches no bug can be switched on, so a test of a bug would prove nothing.
func init() {
	if !patched {
		panic("this build has the tag planted, but not the planted bugs: use make planted, " +
			"or put internal/planted/patches.sh run before the go command")
	}
}

// Plant switches a bug on, and the previous one off. The empty name switches all bugs off. No code
// that calls Bug may run meanwhile.
func Plant(name string) { current = name }

// Bug reports whether the named bug is switched on.
func Bug(name string) bool { return name == current }

// Once is Bug for a bug that shows only once in a process.
func Once(name string) bool { return Bug(name) && !shown.Swap(true) }

// Clock returns the wall clock, which a deterministic state machine must never read.
func Clock() int64 { return time.Now().UnixNano() }
