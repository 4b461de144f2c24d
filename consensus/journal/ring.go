package journal

import (
	"encoding/binary"
	"math/bits"
	"sync/atomic"
	"unsafe"

	"exchange/consensus"
)

// ring is where the loop leaves records for the writer. It lies in memory that outlasts the
// process, so that kill -9 loses nothing that was appended.
//
// Words of the first page. The loop writes the head, the writer the tail and what is stored.
const (
	ringMagic     = 0   // format
	ringOwner     = 8   // id of the journal, 16 bytes
	ringBytes     = 24  // bytes of the circle
	ringHead      = 64  // end of the last record
	ringTail      = 128 // end of the last record that is synced
	ringStored    = 192 // index up to which everything is synced
	ringSession   = 256 // of the journal that uses the ring,
	ringNext      = 264 // and the one that is about to
	ringExecution = 320 // the loop's: see Execution
	ringPage      = 4096
	ringFormat1   = 0x31474e49524a5845 // "EXJRING1"
)

// The header of a record in the ring. The payload follows, and what comes next is aligned to 8.
//
//	0 u32 length  4 u32 version  8 u64 index  16 u64 offset  24 u64 epoch  32 u32 chain  36 u32 zero
//
// Where a record does not fit before the end of the circle, ringSkip stands in place of a length.
const (
	ringRecord = 40
	ringSkip   = 1<<32 - 1
	ringNear   = 256 << 10 // an empty ring is used from its start again behind this,
	ringFar    = 8 << 20   // and a busy one that the disk keeps up with behind this
)

type ring struct {
	memory    Memory
	page      []byte
	circle    []byte
	mask      uint64
	head      uint64 // the loop's; the same as in the page
	maximum   int    // the longest payload
	populated int    // bytes of the circle; the writer's
}

func word(page []byte, at int) *uint64 { return (*uint64)(unsafe.Pointer(&page[at])) }

func (r *ring) load(at int) uint64     { return atomic.LoadUint64(word(r.page, at)) }
func (r *ring) store(at int, v uint64) { atomic.StoreUint64(word(r.page, at), v) }

// newRing makes a ring of the memory: the first page and a circle, whose size is a power of two.
func newRing(m Memory) *ring {
	size := 1 << (bits.Len(uint(len(m.Bytes)-ringPage)) - 1)
	return &ring{
		memory: m, page: m.Bytes[:ringPage], circle: m.Bytes[ringPage : ringPage+size],
		mask: uint64(size - 1), maximum: size/4 - ringRecord,
	}
}

// belongs tells whether the ring was left by the last process that had this journal open.
func (r *ring) belongs(h *header) bool {
	return r.load(ringMagic) == ringFormat1 && [16]byte(r.page[ringOwner:]) == h.id &&
		(r.load(ringSession) == h.session || r.load(ringNext) == h.session) &&
		r.load(ringBytes) == uint64(len(r.circle)) && r.load(ringHead)-r.load(ringTail) <= uint64(len(r.circle))
}

// extent says how much of the newest segment counts. If the ring outlasted the process, it is what
// was synced: the ring has everything else, and what the system remembers of a file after a failed
// sync may not be on the disk.
func (r *ring) extent(h *header) extent {
	if !r.belongs(h) {
		return extent{until: noLimit}
	}
	return extent{until: r.load(ringStored), open: true}
}

// void says that what the ring has does not count.
func (r *ring) void() { r.store(ringMagic, 0) }

// reset empties the ring for the journal, which is stored up to there.
func (r *ring) reset(id [16]byte, session, at uint64) {
	r.void()
	r.store(ringSession, session)
	r.store(ringNext, session)
	copy(r.page[ringOwner:], id[:])
	r.head = 0
	r.store(ringBytes, uint64(len(r.circle)))
	r.store(ringHead, 0)
	r.store(ringTail, 0)
	r.store(ringStored, at)
	r.store(ringMagic, ringFormat1)
}

// append copies the record into the ring; false: there is no room.
func (r *ring) append(rec *Record) bool {
	size := uint64(ringRecord+len(rec.Payload)+7) &^ 7
	used := r.head - r.load(ringTail)
	room := uint64(len(r.circle)) - used
	at := r.head & r.mask
	// The start of the circle has its pages, and may be in the processor's cache. What is passed
	// over is free again after the next sync.
	rewind := (used == 0 && at >= ringNear || used <= at/4 && at >= ringFar) && used+size <= at
	if left := uint64(len(r.circle)) - at; left < size || rewind {
		if room < left+size {
			return false
		}
		binary.LittleEndian.PutUint32(r.circle[at:], ringSkip)
		r.head += left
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

// populateAhead gets the pages of a busy ring before the loop would wait for each of them.
func (r *ring) populateAhead() {
	const piece, ahead = 1 << 20, 4 << 20 // the process can map nothing during a piece
	at := int(r.load(ringHead) & r.mask)
	for ; at > 2*ringNear && r.populated+piece <= min(at+ahead, len(r.circle)); r.populated += piece {
		populate(r.circle[r.populated:][:piece])
	}
}

// waiting tells whether there are records that are not synced.
func (r *ring) waiting() bool { return r.load(ringHead) != r.load(ringTail) }

// read returns the record at a place before the head, and the place behind it. The payload is valid
// until release. ok is false at the head, and if no record can stand there.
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

// release says that everything before the place is synced, up to the index.
func (r *ring) release(at, index uint64) {
	r.store(ringStored, index)
	r.store(ringTail, at)
}

// records copies the records behind a position. They may be overwritten meanwhile, if the journal
// is in use.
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
		all, after = append(all, rec), rec.After
	}
}
