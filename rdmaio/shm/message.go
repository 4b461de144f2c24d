//go:build linux && (amd64 || arm64)

package shm

import (
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sys/unix"

	"exchange/internal/blocking"
	"exchange/rdmaio"
)

// message is one packet between a caller, the goroutine that dials a peer, and that peer's
// listener. All messages have the same size. The caller sends the first message:
//
//	caller                              listener
//	hello (id, incarnation)       ->
//	                              <-    welcome (id, incarnation, life page), or refused (reason)
//	attach (domain)               ->
//	                              <-    region (size, memfd), once the region is registered
//	fenced (address, userfaultfd) ->
//	                              <-    ready, once the owner loop has taken the fence
//	more (domain, window request) ->    (no answer; sent when a WRITE has to wait)
type message struct {
	kind        messageKind
	id          rdmaio.NodeID
	pd          rdmaio.PD
	refusal     refusal
	incarnation uint64
	// The meaning of address depends on the kind of message. A large region is divided into parts,
	// of which only a few are writable at a time.
	//   - In msgFenced, it is the address of the writer's mapping.
	//   - In msgRegion, it is the size of a part, or 0 if the region is not divided.
	//   - In msgMore, it encodes the part that the writer needs.
	address uint64
	size    uint64 // a size in bytes; in msgMore, how many revocations the writer has acknowledged
	cluster clusterHash
}

type messageKind uint8

const (
	msgHello messageKind = 1 + iota
	msgWelcome
	msgRefused
	msgAttach
	msgRegion
	msgFenced
	msgReady
	msgMore
)

// protocol begins every message. Increase it when a change makes two builds incompatible.
const (
	protocol    = 0x53484d03
	messageSize = 48
)

type refusal uint8

const (
	refusedProtocol refusal = 1 + iota
	refusedCluster
	refusedStranger
	refusedUser
)

func (r refusal) Error() string {
	switch r {
	case refusedProtocol:
		return "it has another version of the shared-memory protocol: run the same build for both"
	case refusedCluster:
		return "it belongs to another cluster directory"
	case refusedStranger:
		return "its list of members lacks this process: give all processes the same list of members"
	case refusedUser:
		return "it runs as another user, or in another user namespace: " +
			"run all processes of a cluster as one user in one namespace"
	}
	return fmt.Sprintf("it refused the connection, reason %d", uint8(r))
}

func (m *message) append(b []byte) []byte {
	le := binary.LittleEndian
	b = le.AppendUint32(b, protocol)
	b = append(b, byte(m.kind), byte(m.id), byte(m.pd), byte(m.refusal))
	b = le.AppendUint64(b, m.incarnation)
	b = le.AppendUint64(b, m.address)
	b = le.AppendUint64(b, m.size)
	return append(b, m.cluster[:]...)
}

func (m *message) decode(b []byte) error {
	le := binary.LittleEndian
	if len(b) != messageSize || le.Uint32(b) != protocol {
		return refusedProtocol
	}
	*m = message{kind: messageKind(b[4]), id: rdmaio.NodeID(b[5]), pd: rdmaio.PD(b[6]), refusal: refusal(b[7]),
		incarnation: le.Uint64(b[8:]), address: le.Uint64(b[16:]), size: le.Uint64(b[24:]), cluster: clusterHash(b[32:])}
	if m.pd >= rdmaio.MaxPDs {
		return refusedProtocol
	}
	return nil
}

// send writes a message to the socket, with the descriptor unless that is negative. It never
// blocks, and returns EAGAIN if the socket is full. Only msgMore is sent often enough to fill a
// socket. For all other messages, EAGAIN counts as a broken connection.
func send(socket int, m message, descriptor int) error {
	var rights []byte
	if descriptor >= 0 {
		rights = unix.UnixRights(descriptor)
	}
	return unix.Sendmsg(socket, m.append(make([]byte, 0, messageSize)), rights, nil, unix.MSG_DONTWAIT|unix.MSG_NOSIGNAL)
}

var (
	errHungUp = errors.New("it closed the connection")
	errNoRoom = errors.New("this process has too many open files to receive a descriptor: raise the limit (ulimit -n)")
)

// receive reads one message. It also returns the descriptor that came with the message, or -1. The
// calling function must close that descriptor.
func receive(socket int) (m message, descriptor int, err error) {
	var b [messageSize + 1]byte
	rights := make([]byte, unix.CmsgSpace(4))
	n, rn, flags, _, err := unix.Recvmsg(socket, b[:], rights, unix.MSG_DONTWAIT|unix.MSG_CMSG_CLOEXEC)
	if err != nil {
		return m, -1, err
	}
	if n <= 0 {
		return m, -1, errHungUp
	}
	descriptor = -1
	if parts, err := unix.ParseSocketControlMessage(rights[:rn]); err == nil {
		for i := range parts {
			if fds, err := unix.ParseUnixRights(&parts[i]); err == nil && len(fds) == 1 {
				descriptor = fds[0]
			}
		}
	}
	if flags&unix.MSG_CTRUNC != 0 && descriptor < 0 {
		return m, -1, errNoRoom
	}
	if err := m.decode(b[:n]); err != nil {
		if descriptor >= 0 {
			unix.Close(descriptor)
		}
		return m, -1, err
	}
	return m, descriptor, nil
}

// waker is an eventfd that wakes a goroutine which waits in poll(2).
type waker int

func newWaker() (waker, error) {
	fd, err := unix.Eventfd(0, unix.EFD_CLOEXEC|unix.EFD_NONBLOCK)
	return waker(fd), err
}

func (w waker) wake() {
	one := [8]byte{1}
	_, _ = unix.Write(int(w), one[:]) // if the counter is full, the goroutine will wake up anyway
}

func (w waker) clear() {
	var b [8]byte
	_, _ = unix.Read(int(w), b[:])
}

// shortagePause is the pause before retrying a system call that failed for lack of descriptors or
// memory.
const shortagePause = 50 * time.Millisecond

// await waits until one of the descriptors is readable or closed, and sets ready[i] for each such
// fds[i]. It ignores negative descriptors. The timeout is in milliseconds, and -1 means no timeout.
func await(milliseconds int, ready []bool, fds ...int) {
	set := make([]unix.PollFd, len(fds))
	for i, fd := range fds {
		set[i] = unix.PollFd{Fd: int32(fd), Events: unix.POLLIN}
	}
	for {
		n, err := blocking.Poll(set, milliseconds)
		if err == unix.EINTR {
			continue
		}
		if err != nil { // most likely, the system is out of memory
			time.Sleep(shortagePause)
		}
		for i := range set {
			ready[i] = n > 0 && set[i].Revents != 0
		}
		return
	}
}
