package idle

import (
	"context"
	"syscall"
	"time"
)

// A process in the idle scheduling class gets almost no processor time on a busy host. So that
// short commands still finish quickly, Background first only raises the nice value. It moves the
// process to the idle class after the process has used shortWork of processor time.
const (
	shortWork  = time.Second
	checkEvery = 100 * time.Millisecond
	niceness   = 10
)

// Background permanently lowers this process's priority for processors and disks. It is meant for
// commands that run on the same host as a replica. The caller should cancel ctx when the command
// ends.
func Background(ctx context.Context) {
	yield()
	go func() {
		for ticks := time.Tick(checkEvery); processorTime() < shortWork; {
			select {
			case <-ticks:
			case <-ctx.Done():
				return
			}
		}
		lower()
	}()
}

func processorTime() time.Duration {
	var used syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &used) // Getrusage fails only for invalid arguments.
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}
