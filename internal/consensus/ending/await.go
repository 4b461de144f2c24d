package ending

import (
	"syscall"
	"time"
)

// awaitTimeout limits how long Await waits. The limit is needed because a process that has ended
// stays in its process group until it is reaped.
const awaitTimeout = 250 * time.Millisecond

// Await is called by the parent of the process pid, after that process has ended. It waits, for at
// most awaitTimeout, until the process's watchdog has ended too. The watchdog is a helper process
// that outlives a killed replica. The process pid must have had its own process group.
func Await(pid int) {
	for began := time.Now(); syscall.Kill(-pid, 0) == nil && time.Since(began) < awaitTimeout; {
		time.Sleep(time.Millisecond)
	}
}
