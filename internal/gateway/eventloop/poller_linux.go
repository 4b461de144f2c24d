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

// poller finds the ready sockets with epoll. The event loop never sleeps in epoll, because other
// goroutines must be able to wake it too. Instead, a second epoll instance, the alarm, watches the
// first while the loop sleeps, and the Go runtime watches the alarm. So a packet wakes no thread
// while the loop runs. A loop that sleeps in a waitset.Set needs no alarm, because that Set watches
// the first epoll instance.
//
// The poller's system calls never block. They bypass the Go scheduler, which might otherwise give
// the loop's processor to another goroutine.
type poller struct {
	sockets, alarm int
	alarmFile      *os.File
	armed          atomic.Bool
	events         [256]unix.EpollEvent
}

// newPoller returns a poller that calls alert when a socket becomes ready while the alarm is armed.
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

// join adds the poller to a wait set. Each Wait of the set then calls ready if a socket has pending
// events.
func (p *poller) join(set *waitset.Set, ready func()) error {
	_, err := set.Add(p.sockets, ready)
	return err
}

// watch registers a connection's socket for edge-triggered events until the socket is closed. If
// the socket is ready already, the next poll reports it.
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
		if e.Events&^(unix.EPOLLIN|unix.EPOLLOUT) != 0 { // These bits mean EOF, an error or urgent data.
			signals |= readable | writable | untilEmpty
		}
		if c := conns[e.Fd]; c != nil {
			c.signal(signals)
		}
	}
}

// arm turns the alarm on or off, and reports whether its state has changed. The alarm stays on
// until poll finds a ready socket.
func (p *poller) arm(on bool) (changed bool) {
	if p.armed.Load() == on {
		return false
	}
	p.armed.Store(on)
	var event unix.EpollEvent
	if on {
		event.Events = unix.EPOLLIN
	}
	// EPOLL_CTL_MOD allocates nothing, so it cannot fail.
	_ = control(p.alarm, unix.EPOLL_CTL_MOD, p.sockets, event)
	return true
}

func (p *poller) close() {
	p.alarmFile.Close()
	unix.Close(p.sockets)
}

func control(epoll, operation, fd int, event unix.EpollEvent) error {
	return unix.EpollCtl(epoll, operation, fd, &event)
}

// onReadable starts a goroutine that calls f once at the start, and again whenever fd becomes
// readable. Closing the returned file stops the goroutine.
func onReadable(fd int, f func()) *os.File {
	// The Go runtime polls only non-blocking descriptors. This call cannot fail for an open
	// descriptor.
	_ = unix.SetNonblock(fd, true)
	file := os.NewFile(uintptr(fd), "wake-ups")
	raw, _ := file.SyscallConn()
	go raw.Read(func(uintptr) bool {
		f()
		return false
	})
	return file
}

// Relay calls a function in another goroutine on request. The Go runtime's network poller wakes
// that goroutine, so it does not queue for the caller's processor, which a busy loop may never give
// up.
type Relay struct {
	fd     int
	file   *os.File
	raised atomic.Bool
}

// NewRelay returns a Relay that calls f after Raise. Several calls of Raise may result in one call
// of f.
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

// Raise requests a call of the relay's function. The eventfd never needs to be read, because each
// write triggers a new event.
func (r *Relay) Raise() {
	if one := uint64(1); !r.raised.Swap(true) {
		_, _, _ = unix.RawSyscall(unix.SYS_WRITE, uintptr(r.fd), uintptr(unsafe.Pointer(&one)), 8)
	}
}

// Close stops the relay's goroutine. Later calls of Raise do nothing.
func (r *Relay) Close() {
	r.file.Close()
	r.raised.Store(true)
}

// takeDescriptor detaches a connection from the Go runtime's poller. It returns the socket's file
// descriptor, and a function that closes it.
func takeDescriptor(conn net.Conn) (fd int, closer func() error, err error) {
	fd, err = waitset.Detach(conn)
	return fd, func() error { return unix.Close(fd) }, err
}

func peerClosed(fd int) bool {
	n, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLRDHUP}}, 0)
	return err == nil && n > 0
}
