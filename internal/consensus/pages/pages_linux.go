package pages

import (
	"bufio"
	"fmt"
	"os"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

const (
	largePage = 2 << 20 // the size of a large page, in bytes
	// gatherFor limits how long Gather runs. If memory is fragmented, the kernel has to move other
	// pages first, which is slow.
	gatherFor = 300 * time.Millisecond
)

// Gather makes the kernel move the memory that this process has written so far into pages of 2 MiB.
// That is mainly for the state machine's tables. Gather stops after about 300 ms, and returns how
// many bytes it has found in such pages or moved there. Kernels before 6.1 change nothing.
//
// Large pages need fewer address translations. They also let a killed process end in one
// millisecond instead of twenty. That matters because the process frees its memory before it closes
// its sockets, and its clients wait for that.
func Gather() (gathered int) {
	defer endPrepared()
	f, err := os.Open("/proc/self/maps")
	if err != nil {
		return 0
	}
	defer f.Close()
	end := time.Now().Add(gatherFor)
	for lines := bufio.NewScanner(f); lines.Scan(); {
		from, to, ok := privateMemory(lines.Text())
		if !ok {
			continue
		}
		from, to = (from+largePage-1)&^(largePage-1), to&^(largePage-1)
		for at := from; at < to && time.Now().Before(end); at += largePage {
			// Each page gets a call of its own. The kernel refuses a range that was never written
			// to, and that must not affect the other ranges.
			if _, _, errno := unix.Syscall(unix.SYS_MADVISE, uintptr(at), largePage, unix.MADV_COLLAPSE); errno == 0 {
				gathered += largePage
			}
		}
	}
	return gathered
}

// privateMemory parses a line of /proc/self/maps, and returns its address range. ok is true if the
// range is writable, private, not backed by a file, and not the main stack.
func privateMemory(line string) (from, to uint64, ok bool) {
	var mode, offset, device string
	var inode uint64
	if n, _ := fmt.Sscanf(line, "%x-%x %s %s %s %d", &from, &to, &mode, &offset, &device, &inode); n < 6 {
		return 0, 0, false
	}
	return from, to, mode == "rw-p" && inode == 0 && !strings.HasSuffix(line, "[stack]")
}
