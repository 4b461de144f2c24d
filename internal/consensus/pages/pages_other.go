//go:build !linux

package pages

// Gather does nothing on this system.
func Gather() int { return 0 }

// Prepare does nothing on this system.
func Prepare(int) {}

// KeepAhead does nothing on this system.
func KeepAhead(<-chan struct{}, func() bool) {}
