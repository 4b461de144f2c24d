//go:build amd64 || arm64

package table

import "unsafe"

// Prefetch starts to load the cache lines at a and b, and does not wait for them. Any address is
// safe, even nil.
//
//go:noescape
func Prefetch(a, b unsafe.Pointer)
