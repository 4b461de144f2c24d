package state

import (
	"sync"
	"syscall"
)

// outsideHeap returns a buffer that the garbage collector does not count. In the heap, the buffer
// for a snapshot would pass the collector's goal at once, and the replica's loop would have to help
// until the collection ends. Only the pages that are written take memory. The function free may be
// called repeatedly, and nothing may refer to the buffer afterwards.
func outsideHeap(bytes int) (buffer []byte, free func()) {
	mapped, err := syscall.Mmap(-1, 0, bytes, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_ANON|syscall.MAP_PRIVATE)
	if err != nil {
		return make([]byte, bytes), func() {}
	}
	return mapped, sync.OnceFunc(func() { _ = syscall.Munmap(mapped) })
}
