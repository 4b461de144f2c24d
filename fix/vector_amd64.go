//go:build !purego

package fix

import "golang.org/x/sys/cpu"

// Each function in vector_amd64.s has an equivalent in Go, whose name ends in Soft. The Go function
// defines the behaviour. It runs on processors without AVX2 and with the build tag purego, and
// FuzzVector compares the two.

var hasAVX2 = cpu.X86.HasAVX2

// checkSumAVX2 is checkSumSoft in assembly. length must be at least vectorBytes.
//
//go:noescape
func checkSumAVX2(b *byte, length int) uint8

// matchAVX2 is filled.matchSoft in assembly. count must be at least 1.
//
//go:noescape
func matchAVX2(f *filled, pieces *piece, count, length int) bool

// restoreFieldAVX2 is restoreFieldSoft in assembly, but returns the length of the field and not its
// end.
//
//go:noescape
func restoreFieldAVX2(field *byte) int
