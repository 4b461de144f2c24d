//go:build !linux

package disk

import (
	"errors"
	"os"
)

// Free cannot free a part of a file on this system.
func Free(*os.File, int64, int64) error { return errors.ErrUnsupported }

// DataBytes returns the length of a file, in which Free makes no holes here. It returns 0 if the
// file cannot be found.
func DataBytes(path string) int64 {
	info, err := os.Stat(path)
	if err != nil {
		return 0
	}
	return info.Size()
}
