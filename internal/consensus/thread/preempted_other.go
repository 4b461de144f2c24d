//go:build !linux

package thread

// Preempted always returns 0 on this system.
func Preempted() int64 { return 0 }
