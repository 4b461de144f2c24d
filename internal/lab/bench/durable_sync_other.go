//go:build !linux

package bench

import "os"

// syncData is the journal's sync.
func syncData(f *os.File) error { return f.Sync() }
