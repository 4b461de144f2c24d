//go:build !amd64 && !arm64

package table

import "unsafe"

// Prefetch does nothing on this architecture.
func Prefetch(_, _ unsafe.Pointer) {}
