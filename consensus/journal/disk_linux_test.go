package journal

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"exchange/internal/disk"

	"golang.org/x/sys/unix"
)

// Containers have little shared memory by default. A file that is too large for it can be created
// and mapped, but the process dies when it writes to the missing pages. So mapFile must return an
// error, and the journal then runs without shared memory.
func TestTooLittleSharedMemory(t *testing.T) {
	sharedMemory := disk.SharedMemory()
	var has unix.Statfs_t
	if err := unix.Statfs(sharedMemory, &has); err != nil || has.Blocks == 0 || has.Blocks*uint64(has.Bsize) >= 1<<40 {
		t.Skipf("%s has no bound here: %v", sharedMemory, err)
	}
	name := filepath.Join(sharedMemory, fmt.Sprintf("exchange-test-%d", os.Getpid()))
	m, f, err := mapFile(name, int(has.Blocks)*int(has.Bsize)+ringPage)
	if err == nil {
		unix.Munmap(m)
		f.Close()
		os.Remove(name)
	}
	if !errors.Is(err, unix.ENOSPC) {
		t.Errorf("more than there is: %v", err)
	}
	if _, err := os.Stat(name); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("a file is left: %v", err)
	}
}
