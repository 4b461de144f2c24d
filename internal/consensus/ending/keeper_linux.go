//go:build amd64 || arm64

//lint:file-ignore U1000 the assembly uses variables

package ending

import (
	"bytes"
	"fmt"
	"os"
	"runtime"
	"syscall"

	"golang.org/x/sys/unix"
)

// keeper starts the watchdog process, which shares this process's memory and files. In the parent
// it returns the watchdog's process id, or a negative errno. In the watchdog it never returns. The
// watchdog must not use the stack, which belongs to the parent, so the caller must block all
// signals. The watchdog takes these steps:
//
//  1. It waits for the death of the thread that started it. The signal for that is SIGCONT, because
//     that signal also reaches a stopped watchdog, which would otherwise keep all files open.
//  2. It waits for a moment (the variable grace), and then resets the TCP sockets, including the
//     listening ones. It resets only sockets with FD_CLOEXEC. The others were inherited, and may be
//     in use elsewhere.
//  3. It gives up its share of the files, and waits until the whole parent process has ended. It
//     exits a little later (the variable linger).
func keeper(parent uintptr) (pid uintptr)

var (
	keeperID int           // the watchdog's process id; 0 if there is no watchdog
	released chan struct{} // closed to end the thread that started the watchdog
)

// The assembly code passes these variables to its system calls.
var (
	deathSignal = uint64(1) << (unix.SIGCONT - 1)
	signalInfo  unix.Siginfo
	// grace is the watchdog's pause before it resets the sockets. It is about how long the next
	// leader needs until it listens. Clients that reconnected sooner would be refused by every
	// replica, and would then pause.
	grace      = unix.Timespec{Nsec: 300_000}
	noAddress  = unix.RawSockaddr{Family: unix.AF_UNSPEC}
	parentEnds = unix.PollFd{Fd: 0, Events: unix.POLLIN}
	// linger is how long the watchdog outlives its parent. The watchdog's exit frees the shared
	// memory, and that occupies a processor for tens of milliseconds. The next leader and its
	// clients may need the processor first.
	linger = unix.Timespec{Nsec: 40_000_000}
)

// CloseFirst starts the watchdog, which resets this process's connections as soon as the process
// ends without Release. Call it once, when the process starts. After an error, the process runs as
// before, without a watchdog.
func CloseFirst() error {
	started, release := make(chan error), make(chan struct{})
	go func() {
		// The thread is never unlocked. The watchdog treats the end of this thread as the end of
		// the process.
		runtime.LockOSThread()
		err := startKeeper()
		started <- err
		if err == nil {
			<-release
		}
	}()
	if err := <-started; err != nil {
		return fmt.Errorf("start a process that shares the memory: %w", err)
	}
	released = release
	return nil
}

const shortestSlice = 100_000 // in ns

func startKeeper() error {
	var all, before unix.Sigset_t
	for i := range all.Val {
		all.Val[i] = ^all.Val[i]
	}
	if err := unix.PthreadSigmask(unix.SIG_SETMASK, &all, &before); err != nil {
		return err
	}
	// The watchdog inherits this thread's name. Rename the thread for a moment, so that ps and top
	// show the watchdog as "keeper".
	const name = "/proc/thread-self/comm"
	if own, err := os.ReadFile(name); err == nil && os.WriteFile(name, []byte("keeper"), 0) == nil {
		defer os.WriteFile(name, bytes.TrimSuffix(own, []byte("\n")), 0)
	}
	pid := int(keeper(uintptr(os.Getpid())))
	_ = unix.PthreadSigmask(unix.SIG_SETMASK, &before, nil)
	if pid < 0 {
		return syscall.Errno(-pid)
	}
	keeperID = pid
	// With a short time slice, the watchdog does not have to wait for the end of another thread's
	// slice when it wakes.
	if attr, err := unix.SchedGetAttr(pid, 0); err == nil {
		attr.Runtime = shortestSlice
		_ = unix.SchedSetAttr(pid, attr, 0)
	}
	return nil
}

// Release ends the watchdog that CloseFirst started, and waits for it. Call Release before an
// orderly exit, so that nothing outlives this process.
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
	close(released)
}
