//go:build !linux

package thread

// HasBells reports whether SleepOn works, which it does only on Linux (bell_linux.go).
func HasBells() bool { return false }

// SleepOn returns at once, because this system cannot sleep on a word of shared memory.
func (p *Parker) SleepOn(*uint64, int64) { p.Cancel() }
