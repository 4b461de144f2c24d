package ringlink

import (
	"fmt"
	"io"
	"net"
	"sync/atomic"
	"syscall"
	"unsafe"
)

// The memory is a control page, the ring of requests, and the ring of answers. Words that change
// at different moments are two cache lines apart, since processors fetch lines in pairs.
const (
	controlBytes = 4096
	// ringBytes is the size of each ring that a replica offers.
	ringBytes = 64 << 10

	wordLeader = 0
	// The words of the two rings begin here.
	requestWords, answerWords = 512, 1024
	wordTaken                 = 0
	wordWantsFrame            = 128
	wordWantsRoom             = 256
)

// MemoryName is what the system calls a connection's memory, in /proc/PID/maps.
const MemoryName = "exchange-rings"

func memoryBytes(ringSize int) int { return controlBytes + 2*ringSize }

// Link is one side's end of a connection. No method but AwaitEnd waits. One goroutine at a time may
// use the methods for input, and another one those for output.
type Link struct {
	memory []byte // nil after Unmap
	in     reader
	out    writer
	socket *net.UnixConn
	raw    syscall.RawConn
	asked  atomic.Int64 // for so many bells
	ended  atomic.Bool  // no more frames and no more bells are taken
	// flooded: the link has ended because the other side rang more often than it was asked to.
	flooded atomic.Bool
}

// newLink makes the replica's or the client's end. Without a socket it rings no bell.
func newLink(memory []byte, socket *net.UnixConn, replica bool) *Link {
	l := &Link{memory: memory, socket: socket}
	bell := func() {}
	if socket != nil {
		l.raw, _ = socket.SyscallConn() // it fails only for a nil socket
		bell = func() { _ = l.raw.Control(sendBell) }
	}
	size := (len(memory) - controlBytes) / 2
	ringAt := func(words, start int) ring {
		return ring{
			bytes: memory[start : start+size : start+size], bell: bell, asked: &l.asked,
			taken:      (*atomic.Uint64)(unsafe.Pointer(&memory[words+wordTaken])),
			wantsFrame: l.word(words + wordWantsFrame), wantsRoom: l.word(words + wordWantsRoom),
		}
	}
	l.in.ring, l.out.ring = ringAt(answerWords, controlBytes+size), ringAt(requestWords, controlBytes)
	if replica {
		l.in.ring, l.out.ring = l.out.ring, l.in.ring
	}
	return l
}

func (l *Link) word(at int) *atomic.Uint32 { return (*atomic.Uint32)(unsafe.Pointer(&l.memory[at])) }

// Read returns the data of at most one frame; 0: there is none yet. io.EOF follows the last frame.
func (l *Link) Read(b []byte) (int, error) {
	if l.memory == nil {
		return 0, net.ErrClosed
	}
	ended := l.ended.Load() // first, so that no frame before the end is missed
	if ended && l.flooded.Load() {
		return 0, errFlooded
	}
	n, err := l.in.read(b)
	if ended && n == 0 && err == nil && len(b) > 0 {
		return 0, io.EOF
	}
	return n, err
}

// Watch returns the place of the next frame. Read must have returned all data so far.
func (l *Link) Watch() Watch { return l.in.next() }

// Write takes as much of b as the ring has room for. If that is not all, and bell is set, the other
// side rings when it has made room.
func (l *Link) Write(b []byte, bell bool) (int, error) {
	if l.memory == nil {
		return 0, net.ErrClosed
	}
	n, err := l.out.write(b)
	if n == len(b) || err != nil {
		return n, err
	}
	if l.ended.Load() {
		return n, syscall.EPIPE
	}
	if !bell {
		return n, nil
	}
	l.out.ask(l.out.wantsRoom)
	more, err := l.out.write(b[n:]) // the reader may have made room before it saw the word
	return n + more, err
}

// Acknowledge shows the other side how far this one has read, unless it has a part of a frame left.
// A client does so before it closes the socket.
func (l *Link) Acknowledge() {
	if len(l.in.rest) == 0 {
		l.in.free()
	}
}

// Acknowledged tells whether the other side has acknowledged all that was written.
func (l *Link) Acknowledged() bool { return l.out.taken.Load() == l.out.at }

// SetLeader tells the client which replica leads.
func (l *Link) SetLeader(id int) {
	if l.memory != nil {
		l.word(wordLeader).Store(uint32(id))
	}
}

// Leader is what SetLeader has said; 0: none is known.
func (l *Link) Leader() int {
	if l.memory == nil {
		return 0
	}
	return int(l.word(wordLeader).Load())
}

var errFlooded = fmt.Errorf("%w: the other side has rung a bell that was not asked for", ErrBroken)

// AwaitEnd calls wake after each bell, and once more when the socket has ended or was closed. It
// takes one bell for each that was asked for, so a flood of them cannot keep a processor busy.
func (l *Link) AwaitEnd(wake func()) {
	var bells [256]byte
	for rung := int64(0); ; wake() {
		n, err := l.socket.Read(bells[:])
		rung += int64(n)
		l.flooded.Store(rung > l.asked.Load())
		if err != nil || l.flooded.Load() {
			l.ended.Store(true)
			wake()
			return
		}
	}
}

// HungUp asks the system whether the socket has ended, which AwaitEnd learns a moment later. Any
// goroutine may call it.
func (l *Link) HungUp() bool {
	_ = l.raw.Control(func(fd uintptr) {
		if peerClosed(fd) {
			l.ended.Store(true)
		}
	})
	return l.ended.Load()
}

// CloseWrite ends the output, and leaves the input open.
func (l *Link) CloseWrite() error { return l.socket.CloseWrite() }

// Unmap gives this side's memory back. No other call may be under way, and no Watch in use. The
// system frees the memory when both sides have given it back, or have died.
func (l *Link) Unmap() {
	if l.memory != nil {
		_ = syscall.Munmap(l.memory) // it fails only for memory that is not mapped
		l.memory = nil
	}
}
