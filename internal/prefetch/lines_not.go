//go:build !amd64 && !arm64

package prefetch

import "unsafe"

// Two does nothing on this architecture.
func Two(_, _ unsafe.Pointer) {}

func twoLines(uintptr)  {}
func fiveLines(uintptr) {}
