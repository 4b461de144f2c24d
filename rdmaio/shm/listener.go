//go:build linux && (amd64 || arm64)

package shm

import (
	"fmt"
	"os"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"exchange/rdmaio"
)

// The listener is one goroutine that serves the connections from all peers:
//
//  1. It checks the peer's hello, and answers with this process's life page. That is a shared page
//     which shows whether the process is alive.
//  2. When the peer asks for a region, the listener sends the region's memfd.
//  3. It receives the userfaultfd that write-protects the peer's mapping, and wraps it in the type
//     fence. When the goroutine that owns the Provider has taken the fence, the listener sends
//     msgReady.
//  4. When the peer asks, the listener makes another part of the region writable. So a writer need
//     not wait for the Provider's owner.

// inbound is a connection from a peer to this process's listener goroutine. The goroutine that owns
// the Provider sets the field ready, and Provider.mu guards that field. Only the listener uses the
// other fields.
type inbound struct {
	socket      int
	id          rdmaio.NodeID // 0 until the peer's hello has been accepted
	incarnation uint64
	asked       [rdmaio.MaxPDs]bool
	ready       [rdmaio.MaxPDs]bool // true if msgReady is due: the Provider's owner has taken the peer's userfaultfd
	fences      [rdmaio.MaxPDs]*fence
}

// listen opens the process's abstract socket. It fails if another process already uses the socket's
// name.
func listen(c *cluster, id rdmaio.NodeID) (int, error) {
	socket, err := unix.Socket(unix.AF_UNIX, unix.SOCK_SEQPACKET|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return -1, fmt.Errorf("shm: socket: %w", err)
	}
	err = unix.Bind(socket, c.hash.name(id))
	if err == unix.EADDRINUSE {
		err = fmt.Errorf("shm: process %d of the cluster in %s is already running: "+
			"stop it first, or give this one another id or directory", id, c.path)
	}
	if err == nil {
		err = unix.Listen(socket, maxInbound)
	}
	if err != nil {
		unix.Close(socket)
		return -1, err
	}
	return socket, nil
}

// accept is a variable so that a test can simulate a shortage of descriptors.
var accept = unix.Accept4

// runListener accepts and serves the peers' connections until the transport closes.
func (p *Provider) runListener() {
	var conns []*inbound
	defer func() {
		for _, v := range conns {
			unix.Close(v.socket)
		}
	}()
	var rest time.Time // after a shortage of resources, accept is not called until this time
	for !p.closing.Load() {
		fds, wait := []int{int(p.listenerWake), p.listener}, -1
		if len(conns) == maxInbound {
			fds[1] = -1
		}
		// Do not poll the listening socket during the pause. A pending connection keeps it
		// readable, so the loop would spin.
		if left := time.Until(rest); left > 0 {
			fds[1], wait = -1, int(left.Milliseconds())+1
		}
		for _, v := range conns {
			fds = append(fds, v.socket)
		}
		ready := make([]bool, len(fds))
		await(wait, ready, fds...)
		if ready[0] {
			p.listenerWake.clear()
		}
		served := conns[:0]
		for i, v := range conns {
			if ready[i+2] && !p.handleMessage(v) || !p.sendReplies(v) {
				unix.Close(v.socket)
				continue
			}
			served = append(served, v)
		}
		clear(conns[len(served):])
		conns = served
		if ready[1] {
			if socket, _, err := accept(p.listener, unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK); err == nil {
				conns = append(conns, &inbound{socket: socket})
			} else if err != unix.EAGAIN && err != unix.EINTR && err != unix.ECONNABORTED {
				rest = time.Now().Add(shortagePause)
			}
		}
	}
}

// handleMessage handles one message from a peer. It returns false if the connection must be closed.
func (p *Provider) handleMessage(v *inbound) bool {
	m, fd, err := receive(v.socket)
	if err == unix.EAGAIN {
		return true
	}
	if err == refusedProtocol {
		p.refuse(v, refusedProtocol)
	}
	if err != nil {
		return false
	}
	keep := false
	switch {
	case m.kind == msgHello && v.id == 0:
		keep = p.greet(v, &m)
	case m.kind == msgAttach && v.id != 0:
		v.asked[m.pd] = true
		keep = true
	case m.kind == msgFenced && v.id != 0 && fd >= 0:
		p.offerFence(v, &m, fd)
		fd = -1
		keep = true
	case m.kind == msgMore && v.fences[m.pd] != nil:
		v.fences[m.pd].slide(m.address, m.size)
		keep = true
	}
	if fd >= 0 {
		unix.Close(fd)
	}
	return keep
}

func (p *Provider) refuse(v *inbound, why refusal) bool {
	_ = send(v.socket, message{kind: msgRefused, id: p.cfg.Local, refusal: why}, -1)
	return false
}

// greet checks a peer's hello. It answers with a refusal, or with the shared page that shows
// whether this process is alive (lifePage). It returns false if the connection must be closed.
func (p *Provider) greet(v *inbound, m *message) bool {
	cred, err := unix.GetsockoptUcred(v.socket, unix.SOL_SOCKET, unix.SO_PEERCRED)
	switch {
	case err != nil:
		return false
	case int(cred.Uid) != os.Geteuid():
		return p.refuse(v, refusedUser)
	case m.cluster != p.cluster.hash:
		return p.refuse(v, refusedCluster)
	case m.id > rdmaio.MaxNodes || !p.listed[m.id].Load() || m.incarnation == 0:
		return p.refuse(v, refusedStranger)
	}
	v.id, v.incarnation = m.id, m.incarnation
	p.callers[m.id].wake.wake() // the peer is running, so connect to it without further delay
	welcome := message{kind: msgWelcome, id: p.cfg.Local, incarnation: p.cfg.Incarnation, size: uint64(len(p.lifeMem))}
	return send(v.socket, welcome, p.lifeFD) == nil
}

// offerFence takes the userfaultfd that a peer has sent, which controls the write protection of the
// peer's mapping. It wraps the descriptor in the type fence, and leaves it in p.fences for the
// goroutine that owns the Provider.
func (p *Provider) offerFence(v *inbound, m *message, uffd int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	f := &fence{uffd: uffd, address: m.address, length: m.size, incarnation: v.incarnation, inbound: v}
	f.served = &p.life.served[v.id][m.pd]
	atomic.StoreUint64(f.served, 0) // the old value belongs to the peer's previous mapping
	if r := p.regions[m.pd]; r != nil {
		f.part, f.written = r.part, &r.written
	}
	if f.part != 0 {
		f.open = make([]uint32, 0, windowParts)
	}
	v.fences[m.pd] = f
	p.fences[v.id][m.pd].close() // close a previous fence that the Provider's owner has not taken
	p.fences[v.id][m.pd] = f
	p.news.Store(1)
}

// sendReplies sends a peer the replies that are due. It sends each requested region that has been
// registered. It also sends msgReady for each of the peer's userfaultfds that the Provider's owner
// has taken. It returns false if sending fails.
func (p *Provider) sendReplies(v *inbound) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	for pd := range rdmaio.PD(rdmaio.MaxPDs) {
		if r := p.regions[pd]; v.asked[pd] && r != nil {
			v.asked[pd] = false
			if send(v.socket, message{kind: msgRegion, pd: pd, size: uint64(r.size), address: r.part}, r.fd) != nil {
				return false
			}
		}
		if v.ready[pd] {
			v.ready[pd] = false
			if send(v.socket, message{kind: msgReady, pd: pd}, -1) != nil {
				return false
			}
		}
	}
	return true
}
