package book

import (
	"encoding/binary"
	"slices"
	"unsafe"

	"exchange/book/internal/state"
)

// From cluster version 15 on, the market keeps the id of every transfer for ever, and refuses new
// transfers once it has maxLastingIDs. The replica's loop must not be delayed by the large number
// of ids:
//
//   - The ids are stored in append-only chunks. A StateCopy shares the chunks, and another
//     goroutine writes them into the snapshot.
//   - The hash of all ids is updated with each new id.
//   - The index consists of many small hash tables, and each table grows separately.

const (
	// maxLastingIDs is enough for 18,000 transfers on each day of ten years.
	maxLastingIDs = 1 << 26
	idsInChunk    = 1 << 12
	idTables      = 1 << 14
	bookedBytes   = int(unsafe.Sizeof(bookedTransfer{}))
)

// lastingIDs holds all transfers that were booked from cluster version 15 on.
type lastingIDs struct {
	idChunks
	count int
	// sum is the hash of all transfers. The field tables holds the hash tables that find a transfer
	// by its id. Both are rebuilt after a restore.
	sum    uint64
	tables []idTable
}

// idChunks holds booked transfers, oldest first. All chunks except the last are full.
type idChunks [][]bookedTransfer

// idTable is a hash table with linear probing. A slot holds a transfer's position in idChunks plus
// 1, or 0 if the slot is free.
type idTable struct {
	slots []uint32
	used  int
}

func (all idChunks) at(position uint32) *bookedTransfer {
	return &all[position/idsInChunk][position%idsInChunk]
}

// table returns the hash table that is responsible for an id. The id is a SHA-256 digest, so its
// first bytes are evenly distributed.
func (l *lastingIDs) table(id transferID) *idTable {
	return &l.tables[binary.LittleEndian.Uint16(id[:])%idTables]
}

// slot returns the slot that holds an id, or else the free slot in which the id belongs.
func (t *idTable) slot(all idChunks, id transferID) *uint32 {
	mask := uint32(len(t.slots) - 1)
	for i := binary.LittleEndian.Uint32(id[4:]); ; i++ {
		slot := &t.slots[i&mask]
		if *slot == 0 || all.at(*slot-1).id == id {
			return slot
		}
	}
}

// makeRoom doubles the table's size if it is at least half full.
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

// add stores a transfer. Its id must not be stored yet.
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

// hash adds all transfers to the hash h, in constant time.
func (l *lastingIDs) hash(h uint64) uint64 {
	if l.count == 0 {
		return h
	}
	return state.HashWords(h, uint64(l.count), l.sum)
}

// lastingSection is the name of the snapshot section with the transfer ids, which is always the
// last section.
const lastingSection = "transfer ids"

// section returns the snapshot section of the transfers. It is used only to read a snapshot,
// because appendSection writes this section, after all other sections.
func (l *lastingIDs) section() state.Section {
	return state.Section{Name: lastingSection, Empty: true, Code: func(c *state.Codec) {
		for range state.Each[uint32](c, 0, maxLastingIDs, "transfer ids") {
			var t bookedTransfer
			state.Value(c, &t)
			l.add(t)
		}
	}}
}

// frozen returns the transfers that are booked so far. Any goroutine may read the result while the
// market books further transfers.
func (l *lastingIDs) frozen() idChunks { return slices.Clone(l.idChunks) }

// appendSection appends the snapshot section of the transfers, unless there are none. It also
// reserves capacity for the snapshot's checksum.
func (all idChunks) appendSection(dst []byte) []byte {
	if len(all) == 0 {
		return dst
	}
	const headAndChecksum = 64
	count := (len(all)-1)*idsInChunk + len(all[len(all)-1])
	c := state.Codec{Bytes: state.Grow(dst, count*bookedBytes+headAndChecksum)}
	c.Sections(state.Section{Name: lastingSection, Code: func(c *state.Codec) {
		state.Count[uint32](c, count)
		for position := range uint32(count) {
			state.Value(c, all.at(position))
		}
	}})
	return c.Bytes
}
