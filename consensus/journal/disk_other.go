//go:build !linux

package journal

import (
	"errors"
	"os"
)

func reserve(*os.File, int64) error { return errors.ErrUnsupported }
func syncData(f *os.File) error     { return f.Sync() }
func dropCache(*os.File)            {}
func populate([]byte)               {}
