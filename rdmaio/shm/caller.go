//go:build linux && (amd64 || arm64)

package shm

import (
	"fmt"
	"os"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"exchange/rdmaio"
)

// Each peer has a caller goroutine, which repeats these steps:
//
//  1. It connects to the peer's listener, and maps the page that shows whether the peer is alive
//     (lifePage).
//  2. It offers the new connection, called a link, to the loop that polls the Provider.
//  3. It serves the link. For each protection domain in use, it requests the peer's region, maps
//     the region with write protection, and sends the userfaultfd to the peer.
//  4. When the peer dies or the connection breaks, it retires the link. It unmaps the link's memory
//     only after the polling loop has released the link.

// These times are in milliseconds. The pause between attempts to connect doubles from firstPause to
// lastPause, and ends early if the peer connects to this process. After a connection breaks, the
// caller checks every brokenPause whether the peer has died. If the peer is still alive after
// brokenFor, the caller connects again.
const (
	firstPause  = 2
	lastPause   = 256
	brokenPause = 20
	brokenFor   = 1000
)

// afterDeath is how long the goroutine that connects to a peer waits after that peer's death. Only
// then does it unmap the peer's memory and look for a restarted peer. The wait leaves the
// processors free for the failover.
const afterDeath = 10 * time.Millisecond

// caller is the goroutine that connects to one peer and serves the connection.
type caller struct {
	p      *Provider
	peer   rdmaio.NodeID
	wake   waker
	wanted [rdmaio.MaxPDs]atomic.Bool // the protection domains for which Connect has been called
	// connections that have ended, but that the loop which polls the Provider may still use
	retired  []*link
	lockSeen bool // at the last refused connect, the peer held its lock on the cluster's directory
}

// link is a connection to one incarnation (one run of the process) of a peer.
type link struct {
	peer        rdmaio.NodeID
	incarnation uint64
	socket      int
	pidfd       int
	lifeMem     []byte
	life        *lifePage
	asked       [rdmaio.MaxPDs]bool
	// The peer counts how often it has revoked this process's write permission. acked is the count
	// that this process last acknowledged. Only the loop that polls the Provider uses it.
	acked uint64
	// more says for each protection domain that a WRITE has begun to wait for the peer to make more
	// memory writable. The goroutine in caller.serve clears the flag, and asks the peer with
	// msgMore.
	more     [rdmaio.MaxPDs]atomic.Bool
	full     bool // the socket had no room for the last msgMore
	targets  [rdmaio.MaxPDs]atomic.Pointer[target]
	dead     atomic.Bool // the pidfd has reported that the peer has exited
	broken   atomic.Bool // the socket has failed, or a message could not be handled
	released atomic.Bool // the loop that polls the Provider has stopped using the link
	watched  atomic.Bool // a thread (caller.watch) is waiting on the futex that signals the peer's death
}

// target is a peer's region, mapped into this process.
type target struct {
	armed
	size     uint64 // the region's size in bytes; the mapping is rounded up to whole pages
	windowed bool
	// In a large region, the peer makes only a few parts writable at a time. The field part is the
	// size of one such part in bytes. It is wholePart if the region is not divided.
	part  uint64
	ready atomic.Bool
}

func (c *caller) run() {
	pause := firstPause
	for !c.p.closing.Load() {
		if !c.p.listed[c.peer].Load() {
			c.wait(-1)
			continue
		}
		l, err := c.connect()
		c.p.setProblem(c.peer, err)
		if err != nil {
			c.wait(pause)
			pause = min(2*pause, lastPause)
			continue
		}
		pause = firstPause
		if untaken := c.p.offerLink(l); untaken != nil {
			untaken.released.Store(true)
		}
		c.startWatch(l)
		c.serve(l)
		if l.dead.Load() || l.life.dead() {
			time.Sleep(afterDeath)
		}
		// Add the link to c.retired only after serving it, because a link in that list may be
		// unmapped at any time.
		c.retired = append(c.retired, l)
		c.closeUnusedLinks()
	}
	for _, l := range c.retired { // The transport is closing, so no loop polls the Provider any more.
		l.released.Store(true)
	}
	for c.closeUnusedLinks(); len(c.retired) > 0; c.closeUnusedLinks() {
		time.Sleep(watchInterval / 10)
	}
}

func (c *caller) wait(milliseconds int) {
	var ready [1]bool
	await(milliseconds, ready[:], int(c.wake))
	c.wake.clear()
	c.closeUnusedLinks()
}

// closeUnusedLinks closes the ended connections that neither the polling loop nor a thread in
// caller.watch still uses.
func (c *caller) closeUnusedLinks() {
	c.retired = slices.DeleteFunc(c.retired, func(l *link) bool {
		unused := l.released.Load() && !l.watched.Load()
		if unused {
			l.close()
		}
		return unused
	})
}

func (l *link) close() {
	gone := [1]bool{l.dead.Load()}
	if !gone[0] && l.pidfd >= 0 {
		await(0, gone[:], l.pidfd)
	}
	for pd := range l.targets {
		if t := l.targets[pd].Load(); t != nil {
			t.retire(gone[0])
		}
	}
	if l.lifeMem != nil {
		_ = unix.Munmap(l.lifeMem)
	}
	unix.Close(l.socket)
	if l.pidfd >= 0 {
		unix.Close(l.pidfd)
	}
}

// connect connects to the peer's listener and exchanges greetings.
func (c *caller) connect() (*link, error) {
	socket, err := unix.Socket(unix.AF_UNIX, unix.SOCK_SEQPACKET|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return nil, fmt.Errorf("socket: %w", err)
	}
	l := &link{peer: c.peer, socket: socket, pidfd: -1}
	if err := c.greet(l); err != nil {
		l.close()
		return nil, err
	}
	return l, nil
}

func (c *caller) greet(l *link) error {
	switch err := unix.Connect(l.socket, c.p.cluster.hash.name(c.peer)); err {
	case nil:
	case unix.ECONNREFUSED:
		was := c.lockSeen
		// A peer that holds its lock on the cluster's directory, but has no socket here, is in
		// another network namespace. A process that is exiting looks the same for a moment, so
		// report this only when it happens twice in a row.
		c.lockSeen = c.p.cluster.has(c.peer)
		if c.lockSeen && was {
			return errElsewhere
		}
		return errNobody
	default:
		return fmt.Errorf("connect: %w", err)
	}
	cred, err := unix.GetsockoptUcred(l.socket, unix.SOL_SOCKET, unix.SO_PEERCRED)
	if err != nil {
		return fmt.Errorf("read its credentials: %w", err)
	}
	if int(cred.Uid) != os.Geteuid() {
		return refusedUser
	}
	l.pidfd, err = watchPeer(l.socket, cred)
	if err != nil {
		l.pidfd = -1
		return fmt.Errorf("watch for its death: %w", err)
	}
	hello := message{kind: msgHello, id: c.p.cfg.Local, incarnation: c.p.cfg.Incarnation, cluster: c.p.cluster.hash}
	if err := send(l.socket, hello, -1); err != nil {
		return fmt.Errorf("send the greeting: %w", err)
	}
	var ready [3]bool
	for !ready[0] {
		if ready[1] {
			return errNobody
		}
		await(-1, ready[:], l.socket, l.pidfd, int(c.wake))
		c.wake.clear()
		if c.p.closing.Load() {
			return rdmaio.ErrClosed
		}
	}
	m, fd, err := receive(l.socket)
	if fd >= 0 {
		defer unix.Close(fd)
	}
	switch {
	case err != nil:
		return fmt.Errorf("read its greeting: %w", err)
	case m.kind == msgRefused:
		return m.refusal
	case m.kind != msgWelcome || m.id != c.peer || m.incarnation == 0 ||
		fd < 0 || m.size < uint64(lifeSize) || !hasSealedSize(fd, m.size):
		return refusedProtocol
	}
	l.incarnation = m.incarnation
	l.lifeMem, err = unix.Mmap(fd, 0, int(m.size), unix.PROT_READ, unix.MAP_SHARED)
	if err != nil {
		return fmt.Errorf("map its life page: %w", err)
	}
	l.life = lifeIn(l.lifeMem)
	return nil
}

// hasSealedSize reports whether a memfd has the given size, and is sealed so that the size cannot
// change.
func hasSealedSize(memfd int, size uint64) bool {
	is, sealed := sealedSize(memfd)
	return sealed && uint64(is) == size
}

// sealedSize returns a memfd's size in bytes. sealed is false if the size is invalid or could still
// change.
func sealedSize(memfd int) (size int, sealed bool) {
	var st unix.Stat_t
	if unix.Fstat(memfd, &st) != nil || st.Size <= 0 || st.Size > maxRegion+hugePage {
		return 0, false
	}
	seals, err := unix.FcntlInt(uintptr(memfd), unix.F_GET_SEALS, 0)
	return int(st.Size), err == nil && seals&sealRegion == sealRegion
}

// serve serves a link until the peer dies, the connection is lost, or the transport closes.
func (c *caller) serve(l *link) {
	var ready [3]bool
	for silence := 0; !c.p.closing.Load(); {
		if !l.broken.Load() && (!c.attachWanted(l) || !c.askForMore(l)) {
			l.broken.Store(true)
		}
		socket, wait := l.socket, -1
		if l.broken.Load() {
			socket, wait = -1, brokenPause
			silence += brokenPause
		}
		if l.full && !l.broken.Load() {
			wait = firstPause
		}
		await(wait, ready[:], int(c.wake), l.pidfd, socket)
		c.wake.clear()
		if ready[1] {
			l.dead.Store(true)
		}
		if ready[2] && !c.handleMessage(l) {
			l.broken.Store(true)
		}
		if l.dead.Load() || l.broken.Load() && (l.life.dead() || silence >= brokenFor) {
			c.p.news.Store(1)
			return
		}
		c.closeUnusedLinks()
	}
}

func (c *caller) attachWanted(l *link) bool {
	for pd := range rdmaio.PD(rdmaio.MaxPDs) {
		if c.wanted[pd].Load() && !l.asked[pd] {
			l.asked[pd] = true
			if send(l.socket, message{kind: msgAttach, pd: pd}, -1) != nil {
				return false
			}
		}
	}
	return true
}

// askForMore sends msgMore for each protection domain in which a WRITE is waiting for the peer to
// unprotect its memory. The message says which part of the region is needed, and how many
// revocations this process has acknowledged. A polling peer also reads both values from shared
// memory (lifePage), so the message matters only while the peer is not polling. askForMore returns
// false if the connection has failed.
func (c *caller) askForMore(l *link) bool {
	l.full = false
	for pd := range rdmaio.PD(rdmaio.MaxPDs) {
		if l.more[pd].Swap(false) {
			want, acked := atomic.LoadUint64(&c.p.life.wants[c.peer][pd]), atomic.LoadUint64(&c.p.life.acked[c.peer])
			switch send(l.socket, message{kind: msgMore, pd: pd, address: want, size: acked}, -1) {
			case nil:
			case unix.EAGAIN: // The socket is full, because the peer's listener is slow. Retry later.
				l.full = true
				l.more[pd].Store(true)
			default:
				return false
			}
		}
	}
	return true
}

// handleMessage handles one message from the peer's listener. It returns false if the connection
// has failed or the message cannot be handled.
func (c *caller) handleMessage(l *link) bool {
	m, fd, err := receive(l.socket)
	if fd >= 0 {
		// The mapping does not need the descriptor, and a write through the descriptor would bypass
		// the write protection.
		defer unix.Close(fd)
	}
	switch {
	case err == unix.EAGAIN:
		return true
	case err != nil:
		if err == errNoRoom {
			c.p.setProblem(c.peer, err)
		}
		return false
	case m.kind == msgRegion && fd >= 0 && m.size > 0 && m.size <= maxRegion && l.targets[m.pd].Load() == nil:
		err := c.attach(l, &m, fd)
		c.p.setProblem(c.peer, err)
		return err == nil
	case m.kind == msgReady && l.targets[m.pd].Load() != nil:
		l.targets[m.pd].Load().ready.Store(true)
		c.p.news.Store(1)
		return true
	}
	return false
}

// attach maps a region of the peer with write protection, and sends the userfaultfd to the peer.
func (c *caller) attach(l *link, m *message, memfd int) error {
	whole, sealed := sealedSize(memfd)
	if !sealed || uint64(whole) < m.size || whole%pageSize != 0 || m.address%uint64(pageSize) != 0 {
		return refusedProtocol
	}
	a, err := arm(memfd, whole)
	if err != nil {
		return fmt.Errorf("fence our writes to domain %d: %w: %s", m.pd, err, remedy(err))
	}
	t := &target{armed: *a, size: m.size, windowed: m.address != 0, part: m.address}
	if !t.windowed {
		t.part = wholePart
	}
	l.targets[m.pd].Store(t)
	return send(l.socket, message{kind: msgFenced, pd: m.pd, address: a.address(), size: uint64(whole)}, a.uffd)
}
