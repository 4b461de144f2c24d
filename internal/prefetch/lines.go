//go:build amd64 || arm64

package prefetch

import "unsafe"

// Two loads the cache lines at a and b.
//
//go:noescape
func Two(a, b unsafe.Pointer)

func twoLines(from uintptr)
func fiveLines(from uintptr)
