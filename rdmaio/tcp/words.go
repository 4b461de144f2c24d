package tcp

import (
	"encoding/binary"
	"sync/atomic"
	"unsafe"
)

// place copies src into mem at the given offset. It writes each whole aligned word with one store.
// For a partial word it uses compare-and-swap, so that it does not undo a concurrent store to the
// word's other bytes. mem must be 8-byte aligned, and its last word must be fully mapped.
func place(mem []byte, at uint64, src []byte) {
	for len(src) > 0 {
		inWord := at & 7
		w := (*uint64)(unsafe.Pointer(&mem[at-inWord]))
		if inWord == 0 && len(src) >= 8 {
			n := len(src) &^ 7
			dst := unsafe.Slice(w, n/8)
			for i := range dst {
				if word := binary.NativeEndian.Uint64(src[8*i:]); storesInOrder {
					dst[i] = word
				} else {
					atomic.StoreUint64(&dst[i], word)
				}
			}
			at, src = at+uint64(n), src[n:]
			continue
		}
		n := min(len(src), int(8-inWord))
		for {
			old := atomic.LoadUint64(w)
			var b [8]byte
			binary.NativeEndian.PutUint64(b[:], old)
			copy(b[inWord:], src[:n])
			if atomic.CompareAndSwapUint64(w, old, binary.NativeEndian.Uint64(b[:])) {
				break
			}
		}
		at, src = at+uint64(n), src[n:]
	}
}

// fetch fills dst from mem, starting at the given offset. It reads each aligned word with one
// atomic load.
func fetch(dst []byte, mem []byte, at uint64) {
	for len(dst) > 0 {
		inWord := at & 7
		w := (*uint64)(unsafe.Pointer(&mem[at-inWord]))
		if inWord == 0 && len(dst) >= 8 {
			n := len(dst) &^ 7
			src := unsafe.Slice(w, n/8)
			for i := range src {
				binary.NativeEndian.PutUint64(dst[8*i:], atomic.LoadUint64(&src[i]))
			}
			at, dst = at+uint64(n), dst[n:]
			continue
		}
		var b [8]byte
		binary.NativeEndian.PutUint64(b[:], atomic.LoadUint64(w))
		n := copy(dst, b[inWord:])
		at, dst = at+uint64(n), dst[n:]
	}
}
