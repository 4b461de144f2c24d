package table

import "unsafe"

// Ahead lists memory of tables that will soon be written to for the first time. The first writer
// of a page waits for the system to supply it, which can take milliseconds in a virtual machine.
type Ahead []Span

// Span is a part of a table.
type Span struct {
	At    unsafe.Pointer
	Bytes uintptr
}

// Asked is how many bytes from the start of one table have been added to an Ahead. With it, each
// page is asked for once. It must begin at 0 again whenever Make returns the table.
type Asked uintptr

// Next adds at least a large page's worth of a table, from the element front on.
func Next[T any](a Ahead, t []T, front int, asked *Asked) Ahead {
	return upTo(a, t, uintptr(front)*unsafe.Sizeof(*new(T))+largePage, asked)
}

// Whole adds all of a table.
func Whole[T any](a Ahead, t []T, asked *Asked) Ahead {
	return upTo(a, t, uintptr(cap(t))*unsafe.Sizeof(*new(T)), asked)
}

// upTo adds the first bytes of a table, and the rest of the large page in which they end.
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

// Fault has the system give the pages. It neither reads nor writes them, so any goroutine may call
// it while the tables are used.
func (a Ahead) Fault() {
	for _, s := range a {
		populate(s.At, s.Bytes)
	}
}
