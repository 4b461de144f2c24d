package contract

import (
	"unsafe"

	"exchange/rdmaio"
)

// Transports call these functions for each request, so they must stay small enough to be inlined.

// Allowed reports whether a work request may be posted. The argument ours says whether wr.Local
// lies in memory that came from Register or AllocLocal.
func Allowed(wr *rdmaio.WorkRequest, ours bool) bool {
	if len(wr.Local) == 0 || wr.Flags&^rdmaio.Unsignaled != 0 {
		return false
	}
	return wr.Opcode == rdmaio.Write && (ours || len(wr.Local) <= rdmaio.MaxInline) || wr.Opcode == rdmaio.Read && ours
}

// Inside reports whether the first slice lies entirely within the memory of the second slice.
func Inside(b, whole []byte) bool {
	first, start := uintptr(unsafe.Pointer(unsafe.SliceData(b))), uintptr(unsafe.Pointer(unsafe.SliceData(whole)))
	return first >= start && first-start+uintptr(len(b)) <= uintptr(len(whole))
}

// Fits reports whether n bytes at the offset lie within a region of the given size. It avoids the
// sum offset+n, which could overflow.
func Fits(offset, n, size uint64) bool { return offset <= size && n <= size-offset }
