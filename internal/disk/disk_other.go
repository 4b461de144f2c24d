//go:build !linux

package disk

import "os"

// Sync waits for the file's data.
func Sync(f *os.File) error { return f.Sync() }

// WriteAt is f.WriteAt.
func WriteAt(f *os.File, b []byte, at int64) (int, error) { return f.WriteAt(b, at) }

// DropCache does nothing on this system.
func DropCache(*os.File) {}

// DropCacheBefore does nothing on this system.
func DropCacheBefore(*os.File, int64) {}
