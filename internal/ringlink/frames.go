package ringlink

import (
	"errors"
	"fmt"
	"hash/crc32"
	"math/bits"
	"sync/atomic"
	"unsafe"
)

// A position is the number of bytes that a ring has carried since the connection began, and a lap
// is one pass around the ring. A frame begins at a multiple of lineBytes, and never wraps around
// the ring's end. Its header is one 64-bit word:
//
//	bits  0 to 15   the length of the data, 1 to maxData
//	bits 16 to 31   the low 15 bits of the lap's number, with the highest bit set
//	bits 32 to 63   the CRC32C of the data, with position / lineBytes as its initial value
const (
	lineBytes   = 64
	headerBytes = 8
	maxFrame    = 4096
	maxData     = maxFrame - headerBytes
)

// ErrBroken is wrapped by every error that reports a violation of the ring protocol by the other
// side.
var ErrBroken = errors.New("the shared-memory connection is broken")

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// ring is one side's view of the ring buffer for one direction of a link.
type ring struct {
	// The field bytes is the ring's shared memory. Its length is a power of two.
	bytes []byte
	// The field taken points to the shared position up to which the reader has freed the ring.
	taken *atomic.Uint64
	// Before sleeping, the reader sets the shared flag wantsFrame, and the writer sets wantsRoom.
	// When the other side has supplied a frame or room, it clears the flag and sends a wake-up.
	wantsFrame, wantsRoom *atomic.Uint32
	bell                  func()
	// The field asked counts the wake-ups that this side has requested.
	asked *atomic.Int64

	// The field at is the position of the next frame that this side reads or writes.
	at uint64
	// The field freed is the value of taken that this side last stored or loaded.
	freed uint64
}

func (r *ring) size() uint64 { return uint64(len(r.bytes)) }

func (r *ring) offset() uint64 { return r.at & (r.size() - 1) }

// next returns a Watch for the frame header at the ring's current position.
func (r *ring) next() Watch {
	// The highest bit is always set, so that zeroed memory never looks like a frame.
	lap := uint16(r.at>>bits.TrailingZeros64(r.size())) | 1<<15
	return Watch{header: (*atomic.Uint64)(unsafe.Pointer(&r.bytes[r.offset()])), ring: r, lap: lap}
}

func (r *ring) checksum(data []byte) uint32 {
	return crc32.Update(uint32(r.at/lineBytes), castagnoli, data)
}

// ask requests a wake-up from the other side by setting a shared flag.
//
// Each side writes one word and then reads the other side's, so at least one of them must see the
// other's write. These writes use Swap, because the race detector makes Store a plain write in
// memory outside the Go heap. The read could then overtake it, and a wake-up would be lost.
func (r *ring) ask(word *atomic.Uint32) {
	r.asked.Add(1)
	word.Swap(1)
}

// ringIfAsked clears a shared flag and wakes the other side, if the other side has set that flag.
func (r *ring) ringIfAsked(word *atomic.Uint32) {
	if word.Load() != 0 && word.Swap(0) != 0 {
		r.bell()
	}
}

func frameBytes(length uint64) uint64 {
	return (headerBytes + length + lineBytes - 1) &^ (lineBytes - 1)
}

// Watch lets a reader poll for its next frame. It is valid until the next call of Link.Read or
// Link.Unmap.
type Watch struct {
	header *atomic.Uint64
	ring   *ring
	lap    uint16
}

// Ready reports whether the next frame has been written.
func (w Watch) Ready() bool { return uint16(w.header.Load()>>16) == w.lap }

// AskForBell asks the writer to send a wake-up with the next frame. It returns false if the frame
// has already arrived, in which case the caller must not sleep.
func (w Watch) AskForBell() bool {
	w.ring.ask(w.ring.wantsFrame)
	return !w.Ready()
}

// CancelBell withdraws the request for a wake-up that AskForBell has made.
func (w Watch) CancelBell() { w.ring.wantsFrame.Store(0) }

// writer splits a byte stream into frames, and writes them into a ring.
//
// Invariant: freed <= at <= freed + size - lineBytes. So the cache line after the last frame is
// always free.
type writer struct{ ring }

// write copies as much of b into the ring as fits, and returns the number of bytes copied.
func (w *writer) write(b []byte) (n int, err error) {
	for n < len(b) {
		if w.room() < maxFrame {
			err = w.loadTaken()
		}
		room := min(w.room(), w.size()-w.offset(), maxFrame)
		if room == 0 || err != nil {
			break
		}
		length := min(len(b)-n, int(room)-headerBytes)
		w.put(b[n : n+length])
		n += length
	}
	if n > 0 {
		w.ringIfAsked(w.wantsFrame)
	}
	return n, err
}

func (w *writer) room() uint64 { return w.size() - lineBytes - (w.at - w.freed) }

func (w *writer) loadTaken() error {
	taken := w.taken.Load()
	if taken < w.freed || taken > w.at || taken%lineBytes != 0 {
		return fmt.Errorf("%w: its reader claims position %d, and it has frames from %d to %d",
			ErrBroken, taken, w.freed, w.at)
	}
	w.freed = taken
	return nil
}

// put writes one frame. It stores the header last, so the reader never sees a partial frame.
func (w *writer) put(data []byte) {
	place := w.next()
	header := uint64(len(data)) | uint64(place.lap)<<16 | uint64(w.checksum(data))<<32
	copy(w.bytes[w.offset()+headerBytes:], data)
	w.at += frameBytes(uint64(len(data)))
	// Old data after this frame must be cleared if it looks like a valid next header.
	if behind := w.next(); behind.Ready() {
		behind.header.Store(0)
	}
	place.header.Swap(header) // See ask for why this is no Store.
}

// reader turns the frames of a ring back into a byte stream.
type reader struct {
	ring
	// The field rest is the part of the last frame that did not fit into the caller's buffer.
	rest  []byte
	spare [maxData]byte
}

// read copies the data of at most one frame into b, and returns the number of bytes copied. It
// returns 0 if no data is available.
func (r *reader) read(b []byte) (int, error) {
	if len(r.rest) == 0 {
		place := r.next()
		header := place.header.Load()
		if uint16(header>>16) != place.lap {
			return 0, nil
		}
		length := int(uint16(header))
		if length == 0 || length > maxData || r.offset()+frameBytes(uint64(length)) > r.size() {
			return 0, fmt.Errorf("%w: the frame at position %d has a length of %d", ErrBroken, r.at, length)
		}
		if length <= len(b) {
			return r.take(b[:length], uint32(header>>32))
		}
		if _, err := r.take(r.spare[:length], uint32(header>>32)); err != nil {
			return 0, err
		}
		r.rest = r.spare[:length]
	}
	n := copy(b, r.rest)
	r.rest = r.rest[n:]
	return n, nil
}

// take copies a frame's data and checks the copy, since the writer may change the ring at any time.
func (r *reader) take(data []byte, checksum uint32) (int, error) {
	copy(data, r.bytes[r.offset()+headerBytes:])
	if r.checksum(data) != checksum {
		return 0, fmt.Errorf("%w: the frame at position %d has a wrong checksum", ErrBroken, r.at)
	}
	r.at += frameBytes(uint64(len(data)))
	if r.at-r.freed >= r.size()/4 {
		r.free()
	}
	return len(data), nil
}

// free lets the writer reuse the space of the frames that have been read, and wakes the writer if
// it waits for room.
func (r *reader) free() {
	r.freed = r.at
	r.taken.Swap(r.at) // See ask for why this is no Store.
	r.ringIfAsked(r.wantsRoom)
}
