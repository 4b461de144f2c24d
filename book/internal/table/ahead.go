package table

import "unsafe"

// Ahead is memory of large tables that is soon written to for the first time. Whoever does that
// waits for a whole large page, which takes milliseconds in a virtual machine.
type Ahead []Span

// Span is a part of a table.
type Span struct {
	At    unsafe.Pointer
	Bytes uintptr
}

// Next adds a large page's worth of a table, from an element on.
func Next[T any](a Ahead, t []T, front int) Ahead {
	return part(a, t, front, front+int(largePage/unsafe.Sizeof(*new(T))))
}

// Whole adds all of a table.
func Whole[T any](a Ahead, t []T) Ahead { return part(a, t, 0, cap(t)) }

func part[T any](a Ahead, t []T, from, to int) Ahead {
	size := unsafe.Sizeof(*new(T))
	if t = t[:cap(t)]; uintptr(len(t))*size < 2*largePage || from >= len(t) { // as in Make
		return a
	}
	return append(a, Span{unsafe.Pointer(&t[from]), uintptr(min(to, len(t))-from) * size})
}

// Fault has the system give the pages. It neither reads nor writes them, so any goroutine may call
// it while the tables are used.
func (a Ahead) Fault() {
	for _, s := range a {
		populate(s.At, s.Bytes)
	}
}
