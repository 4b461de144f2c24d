package journal

import (
	"encoding/binary"
	"math/bits"
	"sync/atomic"
	"unsafe"

	"exchange/consensus"
)

// The ring is the buffer through which the replica's loop passes records to the writer. It is in
// shared memory that survives the process, so kill -9 loses no appended record. It has one page of
// control words, and then a circular buffer, the circle. The loop appends at the head. The writer
// reads from the tail, and advances the tail only after it has synced the records.

// These are the byte offsets of the control words in the ring's first page.
const (
	ringMagic     = 0   // ringFormat1 if the content is valid, otherwise 0
	ringOwner     = 8   // id of the journal, 16 bytes
	ringBytes     = 24  // size of the circular buffer in bytes
	ringHead      = 64  // end of the last record; the loop writes it
	ringTail      = 128 // end of the last synced record; the writer writes it
	ringStored    = 192 // index up to which all records are synced
	ringSession   = 256 // identifies the call of Open that uses the ring; see place.session in segment.go
	ringNext      = 264 // the next value of ringSession; Open stores it first, in case it crashes in between
	ringExecution = 320 // how far the process has got in executing its entries; see SetExecution
	ringPage      = 4096
	ringFormat1   = 0x31474e49524a5845 // "EXJRING1"
)

// Each record in the ring begins with this header. The payload follows, padded to a multiple of 8
// bytes.
//
//	0 u32 length  4 u32 version  8 u64 index  16 u64 offset  24 u64 epoch  32 u32 chain  36 u32 zero
//
// The value ringSkip in place of a length means that the next record is at the start of the
// circular buffer.
const (
	ringRecord = 40
	ringSkip   = 1<<32 - 1
	ringNear   = 256 << 10 // beyond this offset, an empty ring wraps around early
	ringFar    = 8 << 20   // beyond this offset, a mostly empty ring wraps around early
)

type ring struct {
	memory    Memory
	page      []byte
	circle    []byte
	mask      uint64
	head      uint64 // the loop's own copy of the word ringHead
	maximum   int    // the longest allowed payload, in bytes
	populated int    // how many bytes of r.circle populateAhead has faulted in
	// skipEnd and skipped describe the space that the last wrap-around left unused: the ring offset
	// at which that space ends, and its size in bytes.
	skipEnd, skipped atomic.Uint64
}

func word(page []byte, at int) *uint64 { return (*uint64)(unsafe.Pointer(&page[at])) }

func (r *ring) load(at int) uint64     { return atomic.LoadUint64(word(r.page, at)) }
func (r *ring) store(at int, v uint64) { atomic.StoreUint64(word(r.page, at), v) }

// newRing returns a ring in the given memory. The size of its circular buffer is the largest power
// of two that fits after the first page.
func newRing(m Memory) *ring {
	size := 1 << (bits.Len(uint(len(m.Bytes)-ringPage)) - 1)
	return &ring{
		memory: m, page: m.Bytes[:ringPage], circle: m.Bytes[ringPage : ringPage+size],
		mask: uint64(size - 1), maximum: size/4 - ringRecord,
	}
}

// belongs reports whether the ring's content is from the last process that had this journal open. h
// is the header of the journal's newest segment.
func (r *ring) belongs(h *header) bool {
	return r.load(ringMagic) == ringFormat1 && [16]byte(r.page[ringOwner:]) == h.id &&
		(r.load(ringSession) == h.session || r.load(ringNext) == h.session) &&
		r.load(ringBytes) == uint64(len(r.circle)) && r.load(ringHead)-r.load(ringTail) <= uint64(len(r.circle))
}

// extent returns how much of the newest segment is valid. If the ring has survived the process,
// only the segment's synced records are valid, and the ring has the later records. The file may
// show more, but after a failed sync the page cache can have data that is not on the disk. If the
// ring is lost, the extent is unknown (noLimit).
func (r *ring) extent(h *header) extent {
	if !r.belongs(h) {
		return extent{until: noLimit}
	}
	return extent{until: r.load(ringStored), moreMayFollow: true}
}

// void marks the ring's content as invalid.
func (r *ring) void() { r.store(ringMagic, 0) }

// reset empties the ring and assigns it to a journal. The last parameter is the index up to which
// that journal's records are stored.
func (r *ring) reset(id [16]byte, session, at uint64) {
	r.void()
	r.store(ringSession, session)
	r.store(ringNext, session)
	copy(r.page[ringOwner:], id[:])
	r.head = 0
	r.skipEnd.Store(0)
	r.store(ringBytes, uint64(len(r.circle)))
	r.store(ringHead, 0)
	r.store(ringTail, 0)
	r.store(ringStored, at)
	r.store(ringMagic, ringFormat1)
}

// append copies the record into the ring. It returns false if there is no room.
func (r *ring) append(rec *Record) bool {
	size := uint64(ringRecord+len(rec.Payload)+7) &^ 7
	used := r.head - r.load(ringTail)
	room := uint64(len(r.circle)) - used
	at := r.head & r.mask
	// Wrap around early if little is used. The pages at the start of the buffer are already mapped,
	// and may be in the processor's cache. The skipped space is free again after the next sync.
	rewind := (used == 0 && at >= ringNear || used <= at/4 && at >= ringFar) && used+size <= at
	if left := uint64(len(r.circle)) - at; left < size || rewind {
		if room < left+size {
			return false
		}
		binary.LittleEndian.PutUint32(r.circle[at:], ringSkip)
		r.head += left
		r.skipEnd.Store(r.head)
		r.skipped.Store(left)
		at = 0
	} else if room < size {
		return false
	}
	b := r.circle[at : at+size]
	binary.LittleEndian.PutUint32(b, uint32(len(rec.Payload)))
	binary.LittleEndian.PutUint32(b[4:], rec.Version)
	binary.LittleEndian.PutUint64(b[8:], rec.After.Index)
	binary.LittleEndian.PutUint64(b[16:], rec.After.Offset)
	binary.LittleEndian.PutUint64(b[24:], rec.Epoch)
	binary.LittleEndian.PutUint64(b[32:], uint64(rec.After.Chain))
	copy(b[ringRecord:], rec.Payload)
	r.head += size
	r.store(ringHead, r.head)
	return true
}

// populateAhead faults in the pages that a busy ring will write next, so that the replica's loop
// does not wait for page faults.
func (r *ring) populateAhead() {
	const piece, ahead = 1 << 20, 4 << 20 // small steps, because each call blocks the process's other mappings
	at := int(r.load(ringHead) & r.mask)
	for ; at > 2*ringNear && r.populated+piece <= min(at+ahead, len(r.circle)); r.populated += piece {
		populate(r.circle[r.populated:][:piece])
	}
}

// waiting reports whether the ring has records that are not synced yet.
func (r *ring) waiting() bool { return r.load(ringHead) != r.load(ringTail) }

// halfFull reports whether the records that are not synced yet take at least as much space as is
// still free. Space that a wrap-around has skipped is neither free nor taken by records.
func (r *ring) halfFull() bool {
	tail := r.load(ringTail)
	used := r.load(ringHead) - tail
	free := uint64(len(r.circle)) - used
	if tail < r.skipEnd.Load() {
		return used >= free+r.skipped.Load()
	}
	return used >= free
}

// read returns the record at the given ring offset, and the offset of the next record. The payload
// is valid until ring.release is called. read returns false if the offset equals head, or if the
// length there is impossible.
func (r *ring) read(at, head uint64) (rec Record, next uint64, ok bool) {
	if at == head {
		return rec, at, false
	}
	b := r.circle[at&r.mask:]
	if binary.LittleEndian.Uint32(b) == ringSkip {
		at += uint64(len(b))
		b = r.circle
	}
	length := uint64(binary.LittleEndian.Uint32(b))
	next = at + (ringRecord+length+7)&^7
	if next > head || ringRecord+length > uint64(len(b)) {
		return rec, at, false
	}
	rec = Record{
		Version: binary.LittleEndian.Uint32(b[4:]),
		Epoch:   binary.LittleEndian.Uint64(b[24:]),
		Payload: b[ringRecord : ringRecord+length],
		After: consensus.Position{
			Index: binary.LittleEndian.Uint64(b[8:]), Offset: binary.LittleEndian.Uint64(b[16:]),
			Chain: binary.LittleEndian.Uint32(b[32:]),
		},
	}
	return rec, next, true
}

// release frees the ring up to the given offset, and notes that all records up to the index are
// synced.
func (r *ring) release(at, index uint64) {
	r.store(ringStored, index)
	r.store(ringTail, at)
}

// finishRelease frees the records that are noted as synced. A process that is killed between the
// two stores of release leaves them in the ring, and they must not be written again.
func (r *ring) finishRelease() {
	for {
		rec, next, ok := r.read(r.load(ringTail), r.load(ringHead))
		if !ok || rec.After.Index > r.load(ringStored) {
			return
		}
		r.store(ringTail, next)
	}
}

// records returns copies of the ring's records after a position. A running replica may overwrite
// the records while they are being read, so the method stops at the first record that fails its
// checks.
func (r *ring) records(after consensus.Position) (all []Record) {
	for at, head := r.load(ringTail), r.load(ringHead); ; {
		rec, next, ok := r.read(at, head)
		if !ok {
			return all
		}
		at = next
		if rec.After.Index <= after.Index {
			continue
		}
		rec.Payload = append([]byte(nil), rec.Payload...)
		if s := (stored{Record: rec, before: after.Chain}); !s.follows(after) || !s.chained() {
			return all
		}
		all = append(all, rec)
		after = rec.After
	}
}
