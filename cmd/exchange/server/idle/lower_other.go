//go:build !linux

package idle

import "syscall"

// lower makes the process as nice as it can be.
func lower() { _ = syscall.Setpriority(syscall.PRIO_PROCESS, 0, 19) }
