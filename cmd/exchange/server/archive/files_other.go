//go:build !linux

package archive

import "os"

func dropCache(*os.File) {}

func syncData(f *os.File) error { return f.Sync() }
