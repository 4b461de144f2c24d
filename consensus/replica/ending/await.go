package ending

import (
	"syscall"
	"time"
)

// awaitTimeout limits how long Await waits. The limit is needed because a process that has ended
// stays in its process group until it is reaped.
const awaitTimeout = 250 * time.Millisecond

// Await waits until the watchdog of the ended process pid has ended too, because the watchdog
// outlives a killed process. The parent of that process calls it. The process must have had its own
// process group.
func Await(pid int) {
	for began := time.Now(); syscall.Kill(-pid, 0) == nil && time.Since(began) < awaitTimeout; {
		time.Sleep(time.Millisecond)
	}
}
