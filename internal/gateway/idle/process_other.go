//go:build !linux

package idle

import "syscall"

// endsWithParent returns nil on systems other than Linux. There, the child exits only when its
// input ends.
func endsWithParent() *syscall.SysProcAttr { return nil }

// lower gives the process the nice value 19, for the lowest priority.
func lower() { _ = syscall.Setpriority(syscall.PRIO_PROCESS, 0, 19) }

// yield lowers the priority of the process moderately, by raising its nice value.
func yield() { _ = syscall.Setpriority(syscall.PRIO_PROCESS, 0, niceness) }
