package pages

import (
	"os"
	"runtime/debug"
	"sync/atomic"
	"testing"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"exchange/internal/testnet"
)

// hasPage reports whether the kernel has allocated a page for the address.
func hasPage(t *testing.T, at *byte) bool {
	var found byte
	if _, _, errno := unix.Syscall(unix.SYS_MINCORE, uintptr(unsafe.Pointer(at))&^uintptr(os.Getpagesize()-1), 1,
		uintptr(unsafe.Pointer(&found))); errno != 0 {
		t.Fatal(errno)
	}
	return found&1 != 0
}

// KeepAhead must have the kernel allocate pages early, so that most new allocations have their
// pages before the first write. It must pause while its second argument reports that other work
// needs the processors.
func TestKeepAhead(t *testing.T) {
	if !testnet.Long {
		t.Skip("it takes seconds, and runs with the tag long")
	}
	// Without garbage collection, no memory is reused.
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	debug.FreeOSMemory()
	var busy atomic.Bool
	busy.Store(true)
	done := make(chan struct{})
	defer close(done)
	go KeepAhead(done, busy.Load)
	share := func() float64 {
		const tries = 32
		ready := 0
		for range tries {
			time.Sleep(2 * lookEvery)
			if b := make([]byte, ahead/16); hasPage(t, &b[len(b)/2]) {
				ready++
			}
		}
		return float64(ready) / tries
	}
	before := share()
	busy.Store(false)
	for end := time.Now().Add(time.Minute); share() < 0.75; {
		if time.Now().After(end) {
			t.Fatal("new memory has no pages")
		}
	}
	if before >= 0.75 {
		t.Errorf("%.2f of new memory had pages while others needed the processors", before)
	}
}
