package main

import (
	"encoding/binary"
	"errors"
	"io"
	"net"
	"slices"
	"sync/atomic"
	"time"
	"unsafe"

	"exchange/internal/consensus/thread"

	"golang.org/x/sys/unix"
)

const (
	loginBytes   = 49 // a SoupBinTCP Login Request, with its length
	loginTimeout = time.Second
	// A connection reads up to readBytes at once. It stops reading while maxReports bytes wait for
	// the client.
	readBytes  = 128 << 10
	maxReports = 4 << 20
)

// connection is a client's SoupBinTCP connection, whose socket the replica's loop reads and writes.
// No other thread has to run for an order as long as the loop polls. Only when the loop sleeps
// does a goroutine watch the socket for it.
type connection struct {
	socket int
	input  []byte // the bytes that do not form a whole packet yet
	orders []byte // the orders that are not proposed yet

	reports  []byte
	sendable int    // how many bytes at the start of reports may be sent
	held     []held // the entries whose reports follow those bytes

	watch    chan struct{}
	watching atomic.Bool
}

// held is an entry whose reports wait for the durability policy. They end at the offset end of
// connection.reports.
type held struct {
	index uint64
	end   int
}

// readLogin reads a Login Request of any account. It returns the Login Accepted, which repeats the
// request's session and sequence number.
func readLogin(conn net.Conn) ([]byte, error) {
	_ = conn.SetReadDeadline(time.Now().Add(loginTimeout)) // if this fails, so does the read
	login := make([]byte, loginBytes)
	if _, err := io.ReadFull(conn, login); err != nil {
		return nil, err
	}
	return append([]byte{0, 31, 'A'}, login[19:]...), conn.SetReadDeadline(time.Time{})
}

// orderIn returns the order in a packet whose length is cut off, or nil for a heartbeat.
func orderIn(packet []byte) ([]byte, error) {
	switch {
	case string(packet) == "R":
		return nil, nil
	case len(packet) > 0 && packet[0] == 'U' && isOrder(packet[1:]):
		return packet[1:], nil
	}
	return nil, errors.New("the packet is neither an order nor a heartbeat")
}

// logIn reads a Login Request, and takes the socket away from Go's poller, which would wake a
// thread for each packet. The connection calls wake for wakeOnInput.
func logIn(conn *net.TCPConn, wake func()) (*connection, error) {
	defer conn.Close()
	accepted, err := readLogin(conn)
	if err != nil {
		return nil, err
	}
	raw, err := conn.SyscallConn()
	if err != nil {
		return nil, err
	}
	c := &connection{input: make([]byte, 0, readBytes), watch: make(chan struct{}, 1)}
	closed := raw.Control(func(socket uintptr) { c.socket, err = unix.Dup(int(socket)) })
	if err := errors.Join(closed, err); err != nil {
		return nil, err
	}
	c.reports, c.sendable = accepted, len(accepted)
	go c.watchSocket(wake)
	return c, nil
}

// receive adds the orders that have arrived to connection.orders. It does not wait.
func (c *connection) receive() error {
	if len(c.orders) > 0 || len(c.reports) > maxReports {
		return nil
	}
	n, err := transfer(unix.SYS_READ, c.socket, c.input[len(c.input):cap(c.input)])
	if n == 0 {
		return err
	}
	rest := c.input[:len(c.input)+n]
	for len(rest) >= 2 {
		end := 2 + int(binary.BigEndian.Uint16(rest))
		if len(rest) < end {
			break
		}
		order, err := orderIn(rest[2:end])
		if err != nil {
			return err
		}
		c.orders = append(c.orders, order...)
		rest = rest[end:]
	}
	c.input = append(c.input[:0], rest...)
	return nil
}

func (c *connection) queue(reports []byte) { c.reports = append(c.reports, reports...) }

// hold keeps the newly queued reports back until the entry with this index is released.
func (c *connection) hold(index uint64) { c.held = append(c.held, held{index, len(c.reports)}) }

// send writes the reports of the entries up to released, as far as the socket has room.
func (c *connection) send(released uint64) (sent bool, err error) {
	free := 0
	for free < len(c.held) && c.held[free].index <= released {
		c.sendable = c.held[free].end
		free++
	}
	c.held = slices.Delete(c.held, 0, free)
	if c.sendable == 0 {
		return false, nil
	}
	n, err := transfer(unix.SYS_WRITE, c.socket, c.reports[:c.sendable])
	c.reports = append(c.reports[:0], c.reports[n:]...)
	c.sendable -= n
	for i := range c.held {
		c.held[i].end -= n
	}
	return n > 0, err
}

// transfer reads or writes a socket, and returns 0 instead of waiting. It bypasses the Go
// scheduler, which might give the loop's processor away.
func transfer(call uintptr, socket int, b []byte) (int, error) {
	n, _, errno := unix.RawSyscall(call, uintptr(socket), uintptr(unsafe.Pointer(&b[0])), uintptr(len(b)))
	switch {
	case errno == unix.EAGAIN:
		return 0, nil
	case errno != 0:
		return 0, errno
	case n == 0:
		return 0, io.EOF
	}
	return int(n), nil
}

// wakeOnInput has the loop woken once, as soon as the socket has input.
func (c *connection) wakeOnInput() {
	if !c.watching.Swap(true) {
		c.watch <- struct{}{}
		thread.PassOn()
	}
}

func (c *connection) watchSocket(wake func()) {
	defer unix.Close(c.socket)
	for range c.watch {
		// After an error the loop wakes up in vain, and asks again.
		_, _ = unix.Poll([]unix.PollFd{{Fd: int32(c.socket), Events: unix.POLLIN}}, -1)
		c.watching.Store(false)
		wake()
	}
}

// close ends the connection, and thereby watchSocket, which frees the socket.
func (c *connection) close() {
	_ = unix.Shutdown(c.socket, unix.SHUT_RDWR) // this fails if the client has reset the connection
	close(c.watch)
}
