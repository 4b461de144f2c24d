package redis

import (
	"cmp"
	"errors"
	"net"
	"os"
	"slices"
	"sync/atomic"

	"exchange/internal/blocking"

	"golang.org/x/sys/unix"
)

// direct lets the loop serve sessions on its own thread. With goroutines, each request wakes two
// more threads, which takes longer than redis-server does.
//
// The loop waits for nobody, and does only what is usual. At anything else it hands the session
// over to its goroutines for good: a socket that takes no more or has ended, a long answer, an
// unusual command, a definition, a push.
type direct struct {
	a *Application
	// sockets is an epoll set of the sessions' sockets. alarm has that set, and reports it once
	// after each Rest.
	sockets, alarm int
	armed          atomic.Bool
	count          atomic.Int32 // of the sessions
	coming         chan *looped

	// Of the loop alone.
	byFD    map[int32]*looped
	waiting []*looped // for their fences
	events  [16]unix.EpollEvent
	buf     []byte
}

// looped is a session while the loop serves it.
type looped struct {
	*session
	client, server int
	fence          *fence // of its first batch, whose answers end at in.b[at], and with ROLE at end
	at, end        int
	left           chan bool // true: it goes on
}

const (
	// directSessions bounds them: for more, other processors are worth their wake-ups.
	directSessions = 64
	// alarmPatience is after how long the alarm looks whether the replica ends, ms.
	alarmPatience = 500
)

func newDirect(a *Application) (*direct, error) {
	d := &direct{a: a, coming: make(chan *looped, directSessions), byFD: map[int32]*looped{}, buf: make([]byte, chunk)}
	var errs [3]error
	d.sockets, errs[0] = unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	d.alarm, errs[1] = unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	errs[2] = unix.EpollCtl(d.alarm, unix.EPOLL_CTL_ADD, d.sockets, &unix.EpollEvent{Events: unix.EPOLLONESHOT})
	if err := cmp.Or(errs[:]...); err != nil {
		return nil, os.NewSyscallError("epoll", err)
	}
	go d.watch()
	return d, nil
}

// watch wakes the loop when a socket has something.
func (d *direct) watch() {
	defer unix.Close(d.sockets)
	defer unix.Close(d.alarm)
	set := []unix.PollFd{{Fd: int32(d.alarm), Events: unix.POLLIN}}
	for events := make([]unix.EpollEvent, 1); !d.a.server.Closing.Load(); {
		_, _ = blocking.Poll(set, alarmPatience)
		if n, _ := unix.EpollWait(d.alarm, events, 0); n > 0 {
			d.armed.Store(false)
			d.a.server.Wake()
		}
	}
}

// rest tells whether the loop may sleep.
func (d *direct) rest() bool {
	if len(d.byFD) > 0 && !d.armed.Swap(true) {
		_ = unix.EpollCtl(d.alarm, unix.EPOLL_CTL_MOD, d.sockets, &unix.EpollEvent{Events: unix.EPOLLIN | unix.EPOLLONESHOT})
	}
	return len(d.coming) == 0
}

// serve returns when the loop does not serve the session any more, or at once if it cannot. false:
// the session is over.
func (d *direct) serve(s *session) bool {
	client, plain := s.client.(*net.TCPConn)
	defer d.count.Add(-1)
	if d.count.Add(1) > directSessions || !plain {
		return true
	}
	l := &looped{session: s, left: make(chan bool, 1)}
	var errs [2]error
	l.client, errs[0] = detach(client)
	l.server, errs[1] = detach(s.server)
	goesOn := errs == [2]error{}
	if goesOn {
		d.coming <- l
		d.a.server.Wake()
		goesOn = <-l.left
	}
	var server net.Conn
	s.client, errs[0] = attach(l.client)
	server, errs[1] = attach(l.server)
	s.server, _ = server.(*net.UnixConn)
	return goesOn && errs == [2]error{}
}

// attach is the opposite of detach.
func attach(fd int) (net.Conn, error) {
	if fd < 0 {
		return nil, errors.New("no socket")
	}
	file := os.NewFile(uintptr(fd), "")
	defer file.Close()
	return net.FileConn(file)
}

// turn does what the sockets are ready for, and tells whether there was anything.
func (d *direct) turn() (worked bool) {
	for len(d.coming) > 0 {
		d.take(<-d.coming)
	}
	if len(d.byFD) == 0 {
		return false
	}
	for i := 0; i < len(d.waiting); i++ {
		if l := d.waiting[i]; l.fence.over {
			d.waiting, worked = slices.Delete(d.waiting, i, i+1), true
			i--
			d.unless(l, d.answer(l))
		}
	}
	n, _ := unix.EpollWait(d.sockets, d.events[:], 0)
	for _, e := range d.events[:max(n, 0)] {
		switch l := d.byFD[e.Fd]; {
		case l == nil: // it has just left
		case int(e.Fd) == l.client:
			d.unless(l, d.request(l))
		default:
			d.unless(l, l.receive() && d.answer(l))
		}
	}
	return worked || n > 0
}

func (d *direct) take(l *looped) {
	if l.lead.Err() != nil {
		l.left <- false
		return
	}
	ok := true
	for _, fd := range []int{l.client, l.server} {
		d.byFD[int32(fd)] = l
		ok = ok && unix.EpollCtl(d.sockets, unix.EPOLL_CTL_ADD, fd, &unix.EpollEvent{Events: unix.EPOLLIN, Fd: int32(fd)}) == nil
	}
	d.unless(l, ok)
}

// unless hands a session over to its goroutines, unless it can stay.
func (d *direct) unless(l *looped, stays bool) {
	if !stays {
		d.leave(l, true)
	}
}

func (d *direct) leave(l *looped, goesOn bool) {
	for _, fd := range []int{l.client, l.server} {
		delete(d.byFD, int32(fd))
		_ = unix.EpollCtl(d.sockets, unix.EPOLL_CTL_DEL, fd, nil)
	}
	d.waiting = slices.DeleteFunc(d.waiting, func(other *looped) bool { return other == l })
	l.left <- goesOn
}

// end ends all sessions with the lead.
func (d *direct) end() {
	for _, l := range d.byFD {
		d.leave(l, false)
	}
}

// request passes what the client has sent to redis-server; false: the session cannot stay.
func (d *direct) request(l *looped) bool {
	if !d.a.effects.hasRoom() {
		return true
	}
	n, err := unix.Read(l.client, d.buf)
	if n <= 0 {
		return err == unix.EAGAIN || err == unix.EINTR
	}
	b, has := l.prepare(d.buf[:n])
	if has {
		l.sent.put(b)
	}
	l.out = write(l.server, l.out)
	return len(l.out) == 0 && l.usual && !l.parser.more && len(b.defined) == 0 && !l.sent.full() &&
		!l.caller.asksSentinel()
}

// write writes what a socket takes now, and leaves the rest in b.
func write(fd int, b []byte) (rest []byte) {
	if len(b) == 0 {
		return b
	}
	n, _ := unix.Write(fd, b)
	return append(b[:0], b[max(n, 0):]...)
}

// receive reads what redis-server has sent; false: the session cannot stay.
func (l *looped) receive() bool {
	b := l.in.b
	if len(b) == cap(b) {
		return false
	}
	n, err := unix.Read(l.server, b[len(b):cap(b)])
	l.in.b = b[:len(b)+max(n, 0)]
	return n > 0 || err == unix.EAGAIN || err == unix.EINTR
}

// answer passes on the answers that are complete and decided; false: the session cannot stay.
func (d *direct) answer(l *looped) bool {
	for len(l.in.b) > 0 {
		if l.fence == nil {
			if !l.hasFirst() {
				return false
			}
			var r replies
			l.at, l.end = l.first.ends(&r, l.in.b)
			if l.end == 0 || r.pushed {
				return !r.pushed
			}
			if l.first.waits(l.in.b[:l.end]) {
				offset, known := roleOffset(l.in.b[l.at:l.end])
				if !known {
					return false
				}
				l.fence = d.a.effects.fenceAt(offset, l.first.seen)
				if !l.fence.over {
					d.waiting = append(d.waiting, l)
				}
			}
		}
		if w := l.fence; w != nil && (!w.over || w.failed) {
			return !w.over
		}
		l.owed.Add(-1)
		l.caller.noteAnswers(l.in.b[:l.at])
		l.unwritten = write(l.client, append(l.unwritten, l.in.b[:l.at]...))
		l.in.drop(l.end)
		l.fence, l.first = nil, (batch{})
		if len(l.unwritten) > 0 {
			return false
		}
	}
	return true
}

// ends finds where the answers to a batch end, and where that to its ROLE does; 0: they are not
// complete.
func (b *batch) ends(r *replies, answers []byte) (at, end int) {
	all := b.answers
	if b.role {
		all++
	}
	for i := range all {
		n, ended := r.next(answers[end:])
		if !ended {
			return 0, 0
		}
		end += n
		if i < b.answers {
			at = end
		}
	}
	return at, end
}
