//go:build !linux

package thread

// HasBells tells whether SleepOn works; see bell_linux.go.
func HasBells() bool { return false }

// SleepOn returns at once.
func (p *Parker) SleepOn(*uint64, int64) { p.Cancel() }
