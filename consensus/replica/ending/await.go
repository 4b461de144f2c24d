package ending

import (
	"syscall"
	"time"
)

// awaitPatience bounds Await: a process that has ended stays in its group until somebody reaps it.
const awaitPatience = 250 * time.Millisecond

// Await is for the parent of a process that has ended, and had a process group of its own. It waits
// until the keeper has ended too, which outlives a process that was killed.
func Await(pid int) {
	for began := time.Now(); syscall.Kill(-pid, 0) == nil && time.Since(began) < awaitPatience; {
		time.Sleep(time.Millisecond)
	}
}
