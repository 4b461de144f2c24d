//go:build amd64 || arm64

package ending

import (
	"fmt"
	"os"
	"runtime"
	"syscall"

	"golang.org/x/sys/unix"
)

// keeper starts the process that shares this one's memory, and returns its id there. Over there it
// never returns: it closes all files, opens the parent as file 0, and waits for that as told, until
// the whole parent has ended. The end of one thread, of which a parent's death signal tells, would
// be too early: the last thread closes the files. It uses no stack, since that is its parent's, and
// so all signals must be blocked.
func keeper(parent uintptr, until *unix.PollFd) (pid uintptr)

var keeperID int // 0: there is none

var parentEnds = unix.PollFd{Fd: 0, Events: unix.POLLIN}

// linger is how long the keeper outlives its parent. Freeing the memory takes a processor for some
// ten milliseconds, which the next leader and its clients may need first.
//
//lint:ignore U1000 the assembly reads it
var linger = unix.Timespec{Nsec: 40_000_000}

// CloseFirst has the kernel close this process's connections before it frees the memory, however it
// ends. Call it once, when the process starts: until the keeper has closed its copies, files that
// this process closes stay open. An error means that everything stays as it was.
func CloseFirst() error {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	var all, before unix.Sigset_t
	for i := range all.Val {
		all.Val[i] = ^all.Val[i]
	}
	err := unix.PthreadSigmask(unix.SIG_SETMASK, &all, &before)
	if err == nil {
		if pid := keeper(uintptr(os.Getpid()), &parentEnds); int(pid) < 0 {
			err = syscall.Errno(-int(pid))
		} else {
			keeperID = int(pid)
		}
		_ = unix.PthreadSigmask(unix.SIG_SETMASK, &before, nil)
	}
	if err != nil {
		return fmt.Errorf("start a process that shares the memory: %w", err)
	}
	return nil
}

// Release ends the process that CloseFirst has started, and waits for that. Call it before an
// orderly end, so that nothing outlives this process.
func Release() {
	if keeperID == 0 {
		return
	}
	_ = unix.Kill(keeperID, unix.SIGKILL)
	for {
		if _, err := unix.Wait4(keeperID, nil, unix.WALL, nil); err != unix.EINTR {
			break
		}
	}
	keeperID = 0
}
