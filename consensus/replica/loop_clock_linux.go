package replica

import (
	"time"

	"golang.org/x/sys/unix"
)

// clockBase and clockStart are CLOCK_MONOTONIC and Go's time at the same moment. Go's monotonic
// time runs on the same clock and needs no system call, so Now adds the elapsed Go time to
// clockBase.
var clockBase, clockStart = clockNow(), time.Now()

func clockNow() int64 {
	var ts unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_MONOTONIC, &ts); err != nil {
		panic(err)
	}
	return ts.Nano()
}

// Now returns CLOCK_MONOTONIC in ns. It is the clock of a replica's loop, and is the same in all
// processes of one host.
func Now() int64 { return clockBase + int64(time.Since(clockStart)) }
