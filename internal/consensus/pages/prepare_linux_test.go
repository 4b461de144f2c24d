package pages

import (
	"bufio"
	"fmt"
	"os"
	"strings"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Memory that is allocated after Prepare is marked for large pages, which smaps shows as the flag
// "hg".
func TestPrepare(t *testing.T) {
	const size = 64 << 20
	Prepare(size)
	table, inMemory := make([]byte, 4*size), []byte{0}
	if _, _, failed := unix.Syscall(unix.SYS_MINCORE, uintptr(unsafe.Pointer(&table[2*size]))&^uintptr(os.Getpagesize()-1), 1,
		uintptr(unsafe.Pointer(&inMemory[0]))); failed != 0 || inMemory[0]&1 != 0 {
		t.Errorf("a larger table takes memory before it is used (%v)", failed)
	}
	b := make([]byte, size/2)
	at := uint64(uintptr(unsafe.Pointer(&b[size/4])))
	f, err := os.Open("/proc/self/smaps")
	if err != nil {
		t.Skip(err)
	}
	defer f.Close()
	inside := false
	for lines := bufio.NewScanner(f); lines.Scan(); {
		var from, to uint64
		if n, _ := fmt.Sscanf(lines.Text(), "%x-%x ", &from, &to); n == 2 {
			inside = from <= at && at < to
		}
		if flags, ok := strings.CutPrefix(lines.Text(), "VmFlags:"); ok && inside {
			if !strings.Contains(flags+" ", " hg ") {
				t.Errorf("the memory has the flags%s", flags)
			}
			return
		}
	}
	t.Fatalf("no mapping has the address %x", at)
}
