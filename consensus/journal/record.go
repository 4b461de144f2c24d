package journal

import (
	"encoding/binary"
	"hash/crc32"

	"exchange/consensus"
	"exchange/internal/planted"
)

// Record is a decided entry with what is needed to execute it again.
type Record struct {
	After   consensus.Position // behind the entry: index, offset, chain over all payloads
	Epoch   uint64             // number of the cluster's start in which the entry was decided
	Version uint32             // behaviour version of the application that was in force
	Payload []byte
}

// The header of a record, little endian. The payload follows it, and the next record follows that.
//
//	 0 u32 check    CRC32C of the 44 bytes behind it
//	 4 u32 length   of the payload in bytes; the two top bits are the kind
//	 8 u64 index    of the entry
//	16 u64 offset   behind the entry in the log of consensus
//	24 u32 before   chain before the entry
//	28 u32 chain    CRC32C of the payload, continued from before
//	32 u64 epoch
//	40 u32 version  behaviour version
//	44 u32 unsynced how many records directly before this one were not known to be synced when it was
//	                written
const recordBytes = 48

// Kinds of records. A mark has no payload, and the index, offset and chain of the entry before it.
const (
	kindEntry  = 0
	kindMark   = 1 // everything before it is synced
	kindClosed = 2 // the same, and the journal was closed here

	lengthBits = 30
	maxPayload = 1<<lengthBits - 1
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// stored is a record as a segment has it.
type stored struct {
	Record
	kind     uint32
	before   uint32
	unsynced uint32
}

// size is what the record takes in a segment.
func (s *stored) size() int { return recordBytes + len(s.Payload) }

// synced is the index up to which the record proves that everything was synced.
func (s *stored) synced() uint64 {
	last := s.After.Index
	if s.kind == kindEntry {
		last--
	}
	return last - min(uint64(s.unsynced), last)
}

// appendTo appends the record as a segment has it.
func (s *stored) appendTo(dst []byte) []byte {
	at := len(dst)
	dst = append(dst, make([]byte, recordBytes)...)
	b := dst[at:]
	binary.LittleEndian.PutUint32(b[4:], uint32(len(s.Payload))|s.kind<<lengthBits)
	binary.LittleEndian.PutUint64(b[8:], s.After.Index)
	binary.LittleEndian.PutUint64(b[16:], s.After.Offset)
	binary.LittleEndian.PutUint32(b[24:], s.before)
	binary.LittleEndian.PutUint32(b[28:], s.After.Chain)
	binary.LittleEndian.PutUint64(b[32:], s.Epoch)
	binary.LittleEndian.PutUint32(b[40:], s.Version)
	binary.LittleEndian.PutUint32(b[44:], s.unsynced)
	binary.LittleEndian.PutUint32(b, crc32.Checksum(b[4:], castagnoli))
	return append(dst, s.Payload...)
}

// parseHeader reads the header of a record; length is that of its payload. false: b does not begin
// with a whole header.
func parseHeader(b []byte) (s stored, length int, ok bool) {
	if len(b) < recordBytes || crc32.Checksum(b[4:recordBytes], castagnoli) != binary.LittleEndian.Uint32(b) {
		return s, 0, false
	}
	n := binary.LittleEndian.Uint32(b[4:])
	s.kind, length = n>>lengthBits, int(n&maxPayload)
	s.After.Index = binary.LittleEndian.Uint64(b[8:])
	s.After.Offset = binary.LittleEndian.Uint64(b[16:])
	s.before = binary.LittleEndian.Uint32(b[24:])
	s.After.Chain = binary.LittleEndian.Uint32(b[28:])
	s.Epoch = binary.LittleEndian.Uint64(b[32:])
	s.Version = binary.LittleEndian.Uint32(b[40:])
	s.unsynced = binary.LittleEndian.Uint32(b[44:])
	return s, length, true
}

// chained tells whether the payload is the one that the chain was computed from.
func (s *stored) chained() bool {
	return crc32.Update(s.before, castagnoli, s.Payload) == s.After.Chain || planted.Bug("chain not checked")
}

// follows tells whether the record is the next one behind at.
func (s *stored) follows(at consensus.Position) bool {
	if s.kind != kindEntry {
		return s.After == at && s.before == at.Chain
	}
	return s.After.Index == at.Index+1 && s.before == at.Chain
}
