package pages

import (
	"os"
	"runtime/metrics"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

const (
	// ahead is how many bytes of the heap get their pages before they are used.
	ahead = 4 << 20
	// piece is how many are asked for at a time, since the process can change no mapping meanwhile.
	// Between two pieces others have the processor for pieceEvery.
	piece      = 128 << 10
	pieceEvery = time.Millisecond
	lookEvery  = 20 * time.Millisecond
	// probeBytes is so much that the runtime does not take it from a processor's cache of pages.
	probeBytes = 128 << 10
)

// KeepAhead has the kernel give pages to the part of the heap that is used next, until done is
// closed. Who writes to a page first waits for it, for microseconds in a virtual machine: that
// would be the loop, and each client that comes after a change of leader. It pauses while giveWay
// says that others need the processors. Nothing happens to pages that are in use.
func KeepAhead(done <-chan struct{}, giveWay func() bool) {
	var seen heapSize
	var at, end uintptr
	for wait := time.NewTimer(0); ; {
		select {
		case <-done:
			return
		case <-wait.C:
		}
		if now := readHeapSize(); now.mapped != seen.mapped || now.used >= seen.used+ahead/2 {
			front := nextInHeap()
			if at < front || at > front+ahead {
				at = front
			}
			seen, end = readHeapSize(), front+ahead
		} else {
			seen.used = min(seen.used, now.used)
		}
		if at >= end || giveWay() {
			wait.Reset(lookEvery)
			continue
		}
		if _, _, errno := unix.Syscall(unix.SYS_MADVISE, at, piece, unix.MADV_POPULATE_WRITE); errno != 0 {
			end = at // the heap ends here for now, or the kernel is older than 5.14
		} else {
			at += piece
		}
		wait.Reset(pieceEvery)
	}
}

// heapSize is how many bytes the heap has mapped, and how many of them the runtime has taken.
type heapSize struct{ mapped, used uint64 }

func readHeapSize() (s heapSize) {
	const classes = "/memory/classes/heap/"
	all := []metrics.Sample{{Name: classes + "objects:bytes"}, {Name: classes + "unused:bytes"},
		{Name: classes + "stacks:bytes"}, {Name: classes + "free:bytes"}, {Name: classes + "released:bytes"}}
	metrics.Read(all)
	for _, class := range all {
		s.used, s.mapped = s.mapped, s.mapped+class.Value.Uint64()
	}
	return s
}

// nextInHeap is the address at which the heap goes on: the runtime takes the lowest free pages.
func nextInHeap() uintptr {
	probe := make([]byte, probeBytes)
	return (uintptr(unsafe.Pointer(&probe[0])) + probeBytes) &^ uintptr(os.Getpagesize()-1)
}
