package table

import "unsafe"

// Ahead lists parts of tables that will soon be written for the first time. The first write to a
// page waits until the kernel has allocated the page, which can take milliseconds in a virtual
// machine. Fault allocates the listed pages before they are needed.
type Ahead []Span

// Span is a range of memory in a table.
type Span struct {
	At    unsafe.Pointer
	Bytes uintptr
}

// Asked records how many bytes from the start of one table have been added to an Ahead, so that no
// page is added twice. The caller must reset it to 0 whenever Make returns the table.
type Asked uintptr

// Next appends to the list a the part of table t that will be written soon, so that Fault can
// allocate its pages. The parameter front is the index up to which t is filled. The part ends at
// least one large page after that index, or at the end of t. Next leaves out the bytes that were
// listed before, which *asked counts.
func Next[T any](a Ahead, t []T, front int, asked *Asked) Ahead {
	return upTo(a, t, uintptr(front)*unsafe.Sizeof(*new(T))+largePage, asked)
}

// Whole appends to the list a all of table t, except the bytes that *asked already covers.
func Whole[T any](a Ahead, t []T, asked *Asked) Ahead {
	return upTo(a, t, uintptr(cap(t))*unsafe.Sizeof(*new(T)), asked)
}

// upTo appends to the list a the part of table t that begins at the offset *asked, and updates
// *asked. The parameter bytes is the offset at which the part ends. upTo rounds that end up to the
// boundary of a large page, but not beyond the end of t.
func upTo[T any](a Ahead, t []T, bytes uintptr, asked *Asked) Ahead {
	start, from := unsafe.Pointer(unsafe.SliceData(t)), uintptr(*asked)
	toPageEnd := -(uintptr(start) + bytes) & (largePage - 1)
	to := min(bytes+toPageEnd, uintptr(cap(t))*unsafe.Sizeof(*new(T)))
	if to <= from {
		return a
	}
	*asked = Asked(to)
	return append(a, Span{unsafe.Add(start, from), to - from})
}

// Fault makes the kernel allocate the listed pages. It does not read or write their contents, so
// any goroutine may call it while the tables are in use.
func (a Ahead) Fault() {
	for _, s := range a {
		populate(s.At, s.Bytes)
	}
}
