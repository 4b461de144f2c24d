package replica

import (
	"runtime"
	"time"

	"golang.org/x/sys/unix"
)

// clockBase and clockStart are the system's monotonic time and Go's time at the same moment. Go's
// monotonic time runs on the same clock and needs no system call, so Now adds the elapsed Go time
// to clockBase.
var clockBase, clockStart = clockNow(), time.Now()

// uptimeClockOfMacOS is CLOCK_UPTIME_RAW, on which Go's time runs on macOS. CLOCK_MONOTONIC also
// counts there while the computer sleeps, so a process that starts after a sleep would be ahead.
const uptimeClockOfMacOS = 8

func clockNow() int64 {
	clock := int32(unix.CLOCK_MONOTONIC)
	if runtime.GOOS == "darwin" {
		clock = uptimeClockOfMacOS
	}
	var ts unix.Timespec
	if err := unix.ClockGettime(clock, &ts); err != nil {
		panic(err)
	}
	return ts.Nano()
}

// Now returns CLOCK_MONOTONIC in ns, or CLOCK_UPTIME_RAW on macOS. It is the clock of a replica's
// loop, and is the same in all processes of one host.
func Now() int64 { return clockBase + int64(time.Since(clockStart)) }
