package records

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"
)

// obeyFileModes drops the capabilities of the test's thread, so that file modes apply to root too.
// The thread ends with the test.
func obeyFileModes(t *testing.T) {
	runtime.LockOSThread()
	var none [2]unix.CapUserData
	must(t, unix.Capset(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &none[0]))
}

func TestAnArchiveWithoutPermissionIsShownAndAwaited(t *testing.T) {
	t.Parallel()
	obeyFileModes(t)
	for _, pattern := range []string{".", "*-DAY*"} {
		v := newVenue(t, 2, smallSegments)
		r, archive := v.replicas[0], scratch(t)
		v.days(4, 20)
		r.moveDays(archive, 1)
		folders, _ := filepath.Glob(filepath.Join(archive, pattern))
		setMode := func(mode os.FileMode) {
			for _, folder := range folders {
				must(t, os.Chmod(folder, mode))
			}
		}
		setMode(0)
		err := r.tend()
		awaits, known := r.keeper.Awaits(1, 2)
		if !awaits || !known || len(r.logged("chown -R")) != 1 {
			t.Errorf("%s: awaited %t, known %t; %v; %v", pattern, awaits, known, err, r.log)
		}
		setMode(0o700)
		must(t, r.tend())
		r.expectSound()
	}
}
