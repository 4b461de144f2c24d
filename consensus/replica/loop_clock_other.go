//go:build !linux

package replica

import "time"

var clockStart = time.Now()

// Now is the monotonic time in ns that a replica's loop is driven by. On this system it counts from
// the start of the process.
func Now() int64 { return int64(time.Since(clockStart)) }
