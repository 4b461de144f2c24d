package ledger

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"
)

// Any other error would leave the segment in the catalog, and fail every query that needs it.
func TestASegmentWithoutPermissionCountsAsDamaged(t *testing.T) {
	// Without capabilities, file modes apply to root too. The thread ends with the test.
	runtime.LockOSThread()
	var none [2]unix.CapUserData
	must(t, unix.Capset(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &none[0]))
	path := filepath.Join(t.TempDir(), "segment")
	must(t, os.WriteFile(path, nil, 0))
	if _, err := new(catalog).open(path); !errors.Is(err, errDamaged) {
		t.Error(err)
	}
}
