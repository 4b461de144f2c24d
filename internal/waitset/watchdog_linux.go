package waitset

import (
	"os"
	"sync"
	"sync/atomic"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// watchdog notices that the loop has stopped calling Set.Wait. It is a timer of the kernel, which
// the loop keeps moving into the future. So no thread wakes up for it while the loop is well. A Go
// timer would not do, because changing it can wake another thread.
type watchdog struct {
	fd     int
	file   *os.File
	opened time.Time
	due    time.Duration // when the timer expires, counted from opened; only the loop uses it

	mu      sync.Mutex
	absent  chan struct{}
	expired atomic.Bool // set while the channel absent is closed; the loop reads it without the lock
}

func (w *watchdog) open() (err error) {
	w.opened = time.Now()
	w.absent = make(chan struct{})
	w.expire()
	w.fd, err = unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_CLOEXEC|unix.TFD_NONBLOCK)
	if err != nil {
		return err
	}
	w.file = os.NewFile(uintptr(w.fd), "watchdog")
	go w.watch()
	return nil
}

// watch waits for the timer until the watchdog is closed. The loop has ended by then, so it is
// absent for good.
func (w *watchdog) watch() {
	var count [8]byte
	for err := error(nil); err == nil; w.expire() {
		_, err = w.file.Read(count[:])
	}
}

func (w *watchdog) expire() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.expired.Swap(true) {
		close(w.absent)
	}
}

func (w *watchdog) channel() <-chan struct{} {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.absent
}

// feed records that the loop is present, and keeps the timer between two and three intervals ahead.
// That takes about one system call in each interval.
func (w *watchdog) feed(interval time.Duration) {
	if w.expired.Load() {
		w.mu.Lock()
		w.absent = make(chan struct{})
		w.expired.Store(false)
		w.mu.Unlock()
	}
	now := time.Since(w.opened)
	if left := w.due - now; 2*interval <= left && left <= 3*interval {
		return
	}
	w.due = now + 3*interval
	setting := unix.ItimerSpec{Value: unix.NsecToTimespec(int64(3 * interval))}
	unix.RawSyscall6(unix.SYS_TIMERFD_SETTIME, uintptr(w.fd), 0, uintptr(unsafe.Pointer(&setting)), 0, 0, 0)
}

func (w *watchdog) close() { w.file.Close() }
