package book

import (
	"encoding/binary"
	"slices"
	"unsafe"

	"exchange/book/internal/state"
)

// From rules 15 on, the market keeps the id of every transfer for good, and refuses new transfers
// when it has maxLastingIDs. Nothing that the loop does takes time in proportion to their number:
//
//   - The ids lie in chunks, which are only appended to. A StateCopy shares the chunks, and another
//     goroutine writes them into the snapshot.
//   - Their hash is kept up to date with each id.
//   - The index consists of many small tables, and each table grows by itself.

const (
	// maxLastingIDs is enough for 18,000 transfers on each day of ten years.
	maxLastingIDs = 1 << 26
	idsInChunk    = 1 << 12
	idTables      = 1 << 14
	bookedBytes   = int(unsafe.Sizeof(bookedTransfer{}))
)

// lastingIDs are the transfers that were booked under those rules.
type lastingIDs struct {
	idChunks
	count int
	// sum is the hash of all transfers, and tables is the index. Both are derived.
	sum    uint64
	tables []idTable
}

// idChunks has transfers, the oldest first. All chunks but the last one are full.
type idChunks [][]bookedTransfer

// idTable is a hash table with linear probing. A slot has the position of a transfer plus 1, or 0.
type idTable struct {
	slots []uint32
	used  int
}

func (all idChunks) at(position uint32) *bookedTransfer {
	return &all[position/idsInChunk][position%idsInChunk]
}

// table returns the table of an id. An id is a digest, so any of its bits are evenly spread.
func (l *lastingIDs) table(id transferID) *idTable {
	return &l.tables[binary.LittleEndian.Uint16(id[:])%idTables]
}

// slot returns the slot that has an id, or else the free slot for it.
func (t *idTable) slot(all idChunks, id transferID) *uint32 {
	mask := uint32(len(t.slots) - 1)
	for i := binary.LittleEndian.Uint32(id[4:]); ; i++ {
		slot := &t.slots[i&mask]
		if *slot == 0 || all.at(*slot-1).id == id {
			return slot
		}
	}
}

// makeRoom doubles a table that is half full.
func (t *idTable) makeRoom(all idChunks) {
	if 2*t.used < len(t.slots) {
		return
	}
	old := t.slots
	t.slots = make([]uint32, max(2*len(old), 4))
	for _, entry := range old {
		if entry != 0 {
			*t.slot(all, all.at(entry-1).id) = entry
		}
	}
}

func (l *lastingIDs) find(id transferID) (terms [8]byte, booked bool) {
	if l.count == 0 || l.table(id).used == 0 {
		return terms, false
	}
	entry := *l.table(id).slot(l.idChunks, id)
	if entry == 0 {
		return terms, false
	}
	return l.at(entry - 1).terms, true
}

// add takes a transfer whose id is new.
func (l *lastingIDs) add(t bookedTransfer) {
	if l.tables == nil {
		l.tables = make([]idTable, idTables)
	}
	if l.count%idsInChunk == 0 {
		l.idChunks = append(l.idChunks, make([]bookedTransfer, 0, idsInChunk))
	}
	last := &l.idChunks[len(l.idChunks)-1]
	*last = append(*last, t)
	l.count++
	l.sum = state.HashBytes(state.HashBytes(l.sum, t.id[:]), t.terms[:])

	table := l.table(t.id)
	table.makeRoom(l.idChunks)
	*table.slot(l.idChunks, t.id) = uint32(l.count)
	table.used++
}

// hash takes the transfers into a rolling hash.
func (l *lastingIDs) hash(h uint64) uint64 {
	if l.count == 0 {
		return h
	}
	return state.HashWords(h, uint64(l.count), l.sum)
}

// lastingSection names the last section of a snapshot.
const lastingSection = "transfer ids"

// section only reads. appendSection writes, after all other sections.
func (l *lastingIDs) section() state.Section {
	return state.Section{Name: lastingSection, Empty: true, Code: func(c *state.Codec) {
		for range state.Each[uint32](c, 0, maxLastingIDs, "transfer ids") {
			var t bookedTransfer
			state.Value(c, &t)
			l.add(t)
		}
	}}
}

// frozen returns the present transfers. Any goroutine may read them while the market goes on.
func (l *lastingIDs) frozen() idChunks { return slices.Clone(l.idChunks) }

// appendSection appends the section of the transfers, if there are any, and leaves room for the
// snapshot's checksum.
func (all idChunks) appendSection(dst []byte) []byte {
	if len(all) == 0 {
		return dst
	}
	const headAndChecksum = 64
	count := (len(all)-1)*idsInChunk + len(all[len(all)-1])
	c := state.Codec{Bytes: slices.Grow(dst, count*bookedBytes+headAndChecksum)}
	c.Sections(state.Section{Name: lastingSection, Code: func(c *state.Codec) {
		state.Count[uint32](c, count)
		for position := range uint32(count) {
			state.Value(c, all.at(position))
		}
	}})
	return c.Bytes
}
