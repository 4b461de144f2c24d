package eventloop

import (
	"fmt"
	"net"
	"os"
	"sync/atomic"
	"unsafe"

	"exchange/internal/waitset"

	"golang.org/x/sys/unix"
)

// poller finds the sockets that are ready, with epoll. The loop never sleeps in it, since others
// wake the loop too. Instead a second epoll, the alarm, contains the first while the loop sleeps,
// and the runtime's poller watches the alarm. So a packet wakes no thread while the loop runs. A
// loop that sleeps in a waitset.Set needs no alarm, because that Set contains the first epoll.
//
// The system calls here never wait, and bypass the Go scheduler, which might give the loop's
// processor away.
type poller struct {
	sockets, alarm int
	alarmFile      *os.File
	armed          atomic.Bool
	events         [256]unix.EpollEvent
}

// newPoller makes a poller. While it is armed, alert is called when a socket is ready.
func newPoller(alert func()) (p *poller, err error) {
	p = new(poller)
	p.sockets, err = unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("create an epoll for the order ports: %w", err)
	}
	p.alarm, err = unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err == nil {
		p.alarmFile = onReadable(p.alarm, func() {
			if p.armed.Load() {
				alert()
			}
		})
		err = control(p.alarm, unix.EPOLL_CTL_ADD, p.sockets, unix.EpollEvent{})
	}
	if err != nil {
		p.close()
		return nil, fmt.Errorf("create an epoll for the order ports: %w", err)
	}
	return p, nil
}

// join has each Wait of the set call ready while a socket has news.
func (p *poller) join(set *waitset.Set, ready func()) error {
	_, err := set.Add(p.sockets, ready)
	return err
}

// watch adds a connection's socket until that is closed. Its present state counts as a change.
func (p *poller) watch(c *Conn) error {
	const changes = unix.EPOLLIN | unix.EPOLLPRI | unix.EPOLLOUT | unix.EPOLLRDHUP | unix.EPOLLET
	return control(p.sockets, unix.EPOLL_CTL_ADD, c.socket.fd, unix.EpollEvent{Events: changes, Fd: c.id})
}

// poll signals the connections whose sockets have become ready.
func (p *poller) poll(conns map[int32]*Conn) {
	n, _, failed := unix.RawSyscall6(unix.SYS_EPOLL_PWAIT, uintptr(p.sockets), uintptr(unsafe.Pointer(&p.events)),
		uintptr(len(p.events)), 0, 0, 0)
	if failed != 0 || n == 0 {
		return
	}
	p.arm(false)
	for _, e := range p.events[:n] {
		var signals uint32
		if e.Events&unix.EPOLLIN != 0 {
			signals |= readable
		}
		if e.Events&unix.EPOLLOUT != 0 {
			signals |= writable
		}
		if e.Events&^(unix.EPOLLIN|unix.EPOLLOUT) != 0 { // the end, an error, or urgent data
			signals |= readable | writable | untilEmpty
		}
		if c := conns[e.Fd]; c != nil {
			c.signal(signals)
		}
	}
}

// arm turns the alarm on or off, and tells whether that was a change. It stays on until poll finds
// a socket.
func (p *poller) arm(on bool) (changed bool) {
	if p.armed.Load() == on {
		return false
	}
	p.armed.Store(on)
	var event unix.EpollEvent
	if on {
		event.Events = unix.EPOLLIN
	}
	_ = control(p.alarm, unix.EPOLL_CTL_MOD, p.sockets, event) // it needs no memory, so it cannot fail
	return true
}

func (p *poller) close() {
	p.alarmFile.Close()
	unix.Close(p.sockets)
}

func control(epoll, operation, fd int, event unix.EpollEvent) error {
	return unix.EpollCtl(epoll, operation, fd, &event)
}

// onReadable has a goroutine call f once, and then each time that fd gets input, until the file is
// closed.
func onReadable(fd int, f func()) *os.File {
	_ = unix.SetNonblock(fd, true) // so the runtime polls it; this cannot fail for an open descriptor
	file := os.NewFile(uintptr(fd), "wake-ups")
	raw, _ := file.SyscallConn()
	go raw.Read(func(uintptr) bool {
		f()
		return false
	})
	return file
}

// Relay has another goroutine call a function soon. The runtime's poller wakes that goroutine, so
// it does not queue behind the caller, which may be a loop that never gives up its processor.
type Relay struct {
	fd     int
	file   *os.File
	raised atomic.Bool
}

// NewRelay makes a relay that calls f.
func NewRelay(f func()) (*Relay, error) {
	fd, err := unix.Eventfd(0, unix.EFD_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("create an event descriptor: %w", err)
	}
	r := &Relay{fd: fd}
	r.file = onReadable(fd, func() {
		if r.raised.Swap(false) {
			f()
		}
	})
	return r, nil
}

// Raise has the function called. Nobody reads the descriptor's count: each write is a change.
func (r *Relay) Raise() {
	if one := uint64(1); !r.raised.Swap(true) {
		_, _, _ = unix.RawSyscall(unix.SYS_WRITE, uintptr(r.fd), uintptr(unsafe.Pointer(&one)), 8)
	}
}

// Close ends the relay. Raise does nothing after it.
func (r *Relay) Close() {
	r.file.Close()
	r.raised.Store(true)
}

// takeDescriptor replaces a connection by a descriptor that the runtime's poller does not know.
func takeDescriptor(conn net.Conn) (fd int, closer func() error, err error) {
	fd, err = waitset.Detach(conn)
	return fd, func() error { return unix.Close(fd) }, err
}

func peerClosed(fd int) bool {
	n, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLRDHUP}}, 0)
	return err == nil && n > 0
}
