package pages

import (
	"os"
	"runtime/metrics"
	"time"
	"unsafe"

	"exchange/internal/blocking"
	"exchange/internal/wait"

	"golang.org/x/sys/unix"
)

const (
	// ahead is how many bytes of unused heap KeepAhead tries to keep backed by physical pages.
	ahead = 4 << 20
	// piece is how many bytes one system call populates. It is small, because the process cannot
	// change any mapping during the call. KeepAhead sleeps for pause after piecesAtOnce calls.
	piece        = 128 << 10
	piecesAtOnce = 4
	pause        = 4 * time.Millisecond
	// KeepAhead looks at the heap at the interval lookEvery until it has not grown for growsFor,
	// and then at the interval calmLookEvery.
	lookEvery     = 20 * time.Millisecond
	calmLookEvery = 100 * time.Millisecond
	growsFor      = time.Second
	// probeBytes is the size of the allocation in nextInHeap. It is so large that the runtime does
	// not serve it from a per-processor page cache.
	probeBytes = 128 << 10
)

// KeepAhead makes the kernel allocate pages for the part of the heap that will be used next, until
// the channel is closed. Otherwise the first write to each page waits for a page fault, which takes
// microseconds in a virtual machine. That would delay the replica's loop, and each client that
// connects after a change of leader. KeepAhead does not affect pages that are in use. It pauses
// while giveWay() is true, which means that other work needs the processors.
func KeepAhead(done <-chan struct{}, giveWay func() bool) {
	var seen heapSize
	var at, end uintptr
	var grewAt time.Time
	for next := time.After(0); ; {
		select {
		case <-done:
			return
		case <-next:
		}
		if now := readHeapSize(); now.mapped != seen.mapped || now.used >= seen.used+ahead/2 {
			front := nextInHeap()
			if at < front || at > front+ahead {
				at = front
			}
			seen = readHeapSize()
			end, grewAt = front+ahead, time.Now()
		} else {
			seen.used = min(seen.used, now.used)
		}
		if at >= end || giveWay() {
			every := lookEvery
			if time.Since(grewAt) > growsFor {
				every = calmLookEvery
			}
			next = wait.Tick(every)
			continue
		}
		for n := 0; n < piecesAtOnce && at < end; n++ {
			if blocking.Madvise(at, piece, unix.MADV_POPULATE_WRITE) != nil {
				end = at // the heap ends here for now, or the kernel is older than 5.14
			} else {
				at += piece
			}
		}
		next = time.After(pause)
	}
}

// heapSize holds two sizes of the heap, in bytes. The field mapped counts all its memory. The field
// used leaves out the memory that was returned to the kernel.
type heapSize struct{ mapped, used uint64 }

func readHeapSize() (s heapSize) {
	const classes = "/memory/classes/heap/"
	all := []metrics.Sample{{Name: classes + "objects:bytes"}, {Name: classes + "unused:bytes"},
		{Name: classes + "stacks:bytes"}, {Name: classes + "free:bytes"}, {Name: classes + "released:bytes"}}
	metrics.Read(all)
	for _, class := range all {
		s.used = s.mapped
		s.mapped += class.Value.Uint64()
	}
	return s
}

// nextInHeap estimates the address of the next large allocation. It relies on the runtime
// allocating the lowest free pages first.
func nextInHeap() uintptr {
	probe := make([]byte, probeBytes)
	return (uintptr(unsafe.Pointer(&probe[0])) + probeBytes) &^ uintptr(os.Getpagesize()-1)
}
