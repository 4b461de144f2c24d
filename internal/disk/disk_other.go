//go:build !linux

package disk

import "os"

// Sync waits for the file's data.
func Sync(f *os.File) error { return f.Sync() }

// DropCache does nothing on this system.
func DropCache(*os.File) {}
