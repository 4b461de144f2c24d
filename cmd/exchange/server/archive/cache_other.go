//go:build !linux

package archive

import "os"

func dropCache(*os.File) {}
