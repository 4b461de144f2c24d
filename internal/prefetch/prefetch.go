// Package prefetch starts to load memory into the processor's cache, and does not wait for it. Any
// address is safe, even nil or one beyond the end of an array.
//
// That also helps before a write. A write to memory that is not in the cache delays all later
// writes, and so each later copy or lock that must wait for them.
package prefetch

import "unsafe"

// One loads the cache line at p.
func One[T any](p *T) { Two(unsafe.Pointer(p), unsafe.Pointer(p)) }

// Short loads two cache lines, beginning at an offset in bytes from p.
func Short[T any](p *T, offset uintptr) { twoLines(uintptr(unsafe.Pointer(p)) + offset) }

// Long loads five cache lines, beginning at an offset in bytes from p.
func Long[T any](p *T, offset uintptr) { fiveLines(uintptr(unsafe.Pointer(p)) + offset) }
