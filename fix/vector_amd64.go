//go:build !purego

package fix

import "golang.org/x/sys/cpu"

// Each function of vector_amd64.s has a twin in Go, whose name ends in Soft. The twin says what is
// meant, runs on other processors and with the build tag purego, and is the check in FuzzVector.

var hasAVX2 = cpu.X86.HasAVX2

// checkSumAVX2 needs at least vectorBytes.
//
//go:noescape
func checkSumAVX2(b *byte, length int) uint8

// matchAVX2 needs at least one piece.
//
//go:noescape
func matchAVX2(f *filled, pieces *piece, count, length int) bool

// restoreFieldAVX2 returns the field's length.
//
//go:noescape
func restoreFieldAVX2(field *byte) int
