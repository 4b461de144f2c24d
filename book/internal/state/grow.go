package state

import "slices"

// copiedAtOnce is how many bytes Grow copies between two points at which it can be interrupted.
const copiedAtOnce = 256 << 10

// Grow returns b with room for n more bytes. A snapshot's buffer must grow only in this way.
//
// The built-in append and slices.Grow clear and copy a whole buffer in one step, which Go's runtime
// cannot interrupt. If a garbage collection begins meanwhile, it stops all other goroutines and
// waits for that step. With hundreds of megabytes, the whole replica then freezes for seconds.
func Grow(b []byte, n int) []byte {
	if n <= cap(b)-len(b) {
		return b
	}
	grown := make([]byte, 0, len(b)+max(n, len(b)/4, min(len(b), copiedAtOnce), 256))
	for piece := range slices.Chunk(b, copiedAtOnce) {
		grown = appendPiece(grown, piece)
	}
	return grown
}

// appendPiece is not inlined, because the runtime interrupts a goroutine at the start of a call.
//
//go:noinline
func appendPiece(dst, piece []byte) []byte { return append(dst, piece...) }
