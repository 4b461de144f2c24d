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

// keeper starts the process that shares this one's memory and files, and returns its id there. Over
// there it never returns. It uses no stack, since that is its parent's, and so all signals must be
// blocked. Its steps:
//
//  1. It waits for the death of the thread that has started it. The signal for that is SIGCONT,
//     which also reaches a stopped process: that would keep all files open.
//  2. After the grace it resets the TCP sockets, also those that listen. Inherited ones may be in
//     use elsewhere; it knows the others by FD_CLOEXEC.
//  3. It gives up its share of the files, waits until the whole parent has ended, and lingers.
func keeper(parent uintptr) (pid uintptr)

var (
	keeperID int           // 0: there is none
	released chan struct{} // ends the thread that has started it
)

// What the keeper gives to the kernel.
var (
	deathSignal = uint64(1) << (unix.SIGCONT - 1)
	signalInfo  unix.Siginfo
	// grace is about what the next leader needs to listen. Clients that come sooner are refused
	// everywhere, and pause.
	grace      = unix.Timespec{Nsec: 300_000}
	noAddress  = unix.RawSockaddr{Family: unix.AF_UNSPEC}
	parentEnds = unix.PollFd{Fd: 0, Events: unix.POLLIN}
	// linger is how long the keeper outlives its parent. Freeing the memory takes a processor for
	// some ten milliseconds, which the next leader and its clients may need first.
	linger = unix.Timespec{Nsec: 40_000_000}
)

// CloseFirst has this process's connections reset as soon as it ends without Release. Call it once,
// when the process starts. An error means that everything stays as it was.
func CloseFirst() error {
	started, release := make(chan error), make(chan struct{})
	go func() {
		runtime.LockOSThread() // for good: the end of this thread counts as the process's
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

const shortestSlice = 100_000 // ns

func startKeeper() error {
	var all, before unix.Sigset_t
	for i := range all.Val {
		all.Val[i] = ^all.Val[i]
	}
	if err := unix.PthreadSigmask(unix.SIG_SETMASK, &all, &before); err != nil {
		return err
	}
	// It takes this thread's name, so that ps and top tell it from its parent.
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
	// With a short time slice it need not wait for the end of another thread's when it wakes.
	if attr, err := unix.SchedGetAttr(pid, 0); err == nil {
		attr.Runtime = shortestSlice
		_ = unix.SchedSetAttr(pid, attr, 0)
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
	close(released)
}
