package replica

import (
	"time"

	"golang.org/x/sys/unix"
)

// clockBase and clockStart make CLOCK_MONOTONIC, which all processes of a host share, out of Go's
// clock, which is the same and is read without a system call.
var clockBase, clockStart = clockNow(), time.Now()

func clockNow() int64 {
	var ts unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_MONOTONIC, &ts); err != nil {
		panic(err)
	}
	return ts.Nano()
}

// Now is CLOCK_MONOTONIC in ns: what a replica's loop is driven by, and comparable between
// processes of one host.
func Now() int64 { return clockBase + int64(time.Since(clockStart)) }
