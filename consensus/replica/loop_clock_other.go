//go:build !linux

package replica

import "time"

var clockStart = time.Now()

// Now returns the monotonic time in ns. It is the clock of a replica's loop. On this system it
// counts from the start of the process.
func Now() int64 { return int64(time.Since(clockStart)) }
