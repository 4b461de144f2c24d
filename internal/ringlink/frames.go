package ringlink

import (
	"errors"
	"fmt"
	"hash/crc32"
	"math/bits"
	"sync/atomic"
	"unsafe"
)

// A position counts the bytes of a ring since the connection began. A frame begins at a position
// that is a multiple of lineBytes, and never passes the ring's end. Its header is one word:
//
//	bits  0 to 15   the length of the data, 1 to maxData
//	bits 16 to 31   the mark of the position's lap
//	bits 32 to 63   the CRC32C of the data, continued from the number of the position's line
const (
	lineBytes   = 64
	headerBytes = 8
	maxFrame    = 4096
	maxData     = maxFrame - headerBytes
)

// ErrBroken is wrapped by the errors about what the other side has written into the memory.
var ErrBroken = errors.New("the ring is broken")

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// ring is one direction of a link, as one side sees it.
type ring struct {
	bytes []byte // its length is a power of two
	// taken is the position up to which the reader has freed the ring.
	taken *atomic.Uint64
	// The reader sets wantsFrame and the writer wantsRoom before it sleeps. The other side then
	// clears the word, and rings the bell.
	wantsFrame, wantsRoom *atomic.Uint32
	bell                  func()
	asked                 *atomic.Int64 // how often this side has set one of the two words

	at    uint64 // the position of this side's next frame
	freed uint64 // taken, as this side last stored or loaded it
}

func (r *ring) size() uint64 { return uint64(len(r.bytes)) }

func (r *ring) offset() uint64 { return r.at & (r.size() - 1) }

// next is the place of the frame at the ring's position.
func (r *ring) next() Watch {
	// The highest bit is set, so that new memory has no mark.
	lap := uint16(r.at>>bits.TrailingZeros64(r.size())) | 1<<15
	return Watch{header: (*atomic.Uint64)(unsafe.Pointer(&r.bytes[r.offset()])), ring: r, lap: lap}
}

func (r *ring) checksum(data []byte) uint32 {
	return crc32.Update(uint32(r.at/lineBytes), castagnoli, data)
}

// ask sets a word for which the other side is to ring.
func (r *ring) ask(word *atomic.Uint32) {
	r.asked.Add(1)
	word.Store(1)
}

// ringIfAsked wakes the other side if it has set the word.
func (r *ring) ringIfAsked(word *atomic.Uint32) {
	if word.Load() != 0 && word.Swap(0) != 0 {
		r.bell()
	}
}

func frameBytes(length uint64) uint64 {
	return (headerBytes + length + lineBytes - 1) &^ (lineBytes - 1)
}

// Watch is the place where a reader's next frame appears. It is valid until the link reads again,
// or is unmapped.
type Watch struct {
	header *atomic.Uint64
	ring   *ring
	lap    uint16
}

// Ready tells whether the frame is there.
func (w Watch) Ready() bool { return uint16(w.header.Load()>>16) == w.lap }

// AskForBell asks the writer to ring with the frame; false: the frame is there already.
func (w Watch) AskForBell() bool {
	w.ring.ask(w.ring.wantsFrame)
	return !w.Ready()
}

// CancelBell takes AskForBell back.
func (w Watch) CancelBell() { w.ring.wantsFrame.Store(0) }

// writer puts a stream into frames.
//
// Invariant: freed <= at <= freed + size - lineBytes. So the line behind the last frame is free.
type writer struct{ ring }

// write takes as much of b as the ring has room for.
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

// put writes one frame. The header comes last, so the reader never sees a part of the frame.
func (w *writer) put(data []byte) {
	place := w.next()
	header := uint64(len(data)) | uint64(place.lap)<<16 | uint64(w.checksum(data))<<32
	copy(w.bytes[w.offset()+headerBytes:], data)
	w.at += frameBytes(uint64(len(data)))
	// Data of an earlier lap may look like the next header.
	if behind := w.next(); behind.Ready() {
		behind.header.Store(0)
	}
	place.header.Store(header)
}

// reader takes a stream out of frames.
type reader struct {
	ring
	rest  []byte // of the last frame, for which the caller had no room
	spare [maxData]byte
}

// read returns the data of at most one frame; 0: there is none.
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

// free gives the frames that were read back to the writer.
func (r *reader) free() {
	r.freed = r.at
	r.taken.Store(r.at)
	r.ringIfAsked(r.wantsRoom)
}
