package owner

import (
	"fmt"
	"os"
	"runtime"
	"syscall"

	"golang.org/x/sys/unix"
)

// become returns only after an error. Linux keeps capabilities for each thread, and a Go program
// that links C cannot change them in all threads. So one thread changes its user, and then replaces
// the process.
func (u User) become() error {
	program, err := os.Executable()
	if err != nil {
		return err
	}
	failed := make(chan error)
	go func() {
		runtime.LockOSThread() // The thread is never unlocked, so it ends with this goroutine.
		err := u.changeThread()
		if err == nil {
			err = syscall.Exec(program, os.Args, os.Environ())
		}
		failed <- err
	}()
	return <-failed
}

// changeThread gives the calling thread to the user. The thread's capabilities become ambient,
// which lets them outlast an exec. The user's other processes cannot trace such a process.
func (u User) changeThread() error {
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	var sets [2]unix.CapUserData
	if err := unix.Capget(&header, &sets[0]); err != nil {
		return fmt.Errorf("read the capabilities: %w", err)
	}
	if err := unix.Prctl(unix.PR_SET_KEEPCAPS, 1, 0, 0, 0); err != nil {
		return fmt.Errorf("keep the capabilities: %w", err)
	}
	// The functions Setgid and Setuid would change all threads.
	if _, _, errno := unix.RawSyscall(unix.SYS_SETGID, uintptr(u.GID), 0, 0); errno != 0 {
		return fmt.Errorf("change the group: %w", errno)
	}
	if _, _, errno := unix.RawSyscall(unix.SYS_SETUID, uintptr(u.UID), 0, 0); errno != 0 {
		return fmt.Errorf("change the user: %w", errno)
	}
	for i := range sets {
		sets[i].Inheritable = sets[i].Permitted
	}
	if err := unix.Capset(&header, &sets[0]); err != nil {
		return fmt.Errorf("set the capabilities: %w", err)
	}
	for bit := range uintptr(32 * len(sets)) {
		if sets[bit/32].Permitted&(1<<(bit%32)) == 0 {
			continue
		}
		if err := unix.Prctl(unix.PR_CAP_AMBIENT, unix.PR_CAP_AMBIENT_RAISE, bit, 0, 0); err != nil {
			return fmt.Errorf("pass on capability %d: %w", bit, err)
		}
	}
	return nil
}
