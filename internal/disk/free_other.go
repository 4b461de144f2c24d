//go:build !linux

package disk

import (
	"errors"
	"os"
)

// Free cannot free a part of a file on this system.
func Free(*os.File, int64, int64) error { return errors.ErrUnsupported }
