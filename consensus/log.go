package consensus

import (
	"encoding/binary"
	"hash/crc32"
)

// circle is the memory of a node's own log: a header page and a ring buffer of entries.
type circle struct {
	region []byte // the header page and the ring buffer
	ring   []byte
	mask   uint64
}

func newCircle(region []byte) circle {
	ring := region[logStartBytes:]
	return circle{region: region, ring: ring, mask: uint64(len(ring) - 1)}
}

// at returns the bytes from the offset to the end of the ring buffer.
func (c *circle) at(offset uint64) []byte { return c.ring[offset&c.mask:] }

// untilEnd returns the number of bytes from the offset to the end of the ring buffer.
func (c *circle) untilEnd(offset uint64) uint64 { return uint64(len(c.ring)) - offset&c.mask }

// parse decodes the entry that follows the position. It returns false if no complete entry is
// there.
func (c *circle) parse(at Position) (header, []byte, bool) { return parse(c.at(at.Offset), at) }

// append writes an entry at the position, and returns the position after it. If the entry does not
// fit before the end of the ring buffer, append fills that space with padding (a skip record), and
// writes the entry at the start.
func (c *circle) append(at Position, proposal, commit uint64, payload []byte, change bool) Position {
	if left := c.untilEnd(at.Offset); left < entrySize(len(payload)) {
		skip := header{
			index: at.Index + 1, offset: at.Offset, proposal: proposal, commit: commit, prevChain: at.Chain, chain: at.Chain,
			length: uint32(left - headerBytes), skip: true,
		}
		skip.put(c.at(at.Offset))
		at = skip.after()
	}
	b := c.at(at.Offset)
	copy(b[headerBytes:], payload)
	var h header // set field by field, because a composite literal would cost a copy
	h.index, h.offset, h.proposal, h.commit, h.prevChain = at.Index+1, at.Offset, proposal, commit, at.Chain
	h.chain, h.length, h.change = crc32.Update(at.Chain, castagnoli, payload), uint32(len(payload)), change
	h.put(b)
	return h.after()
}

// needs returns the bytes that circle.append would use at the offset, including any padding at the
// end of the ring buffer.
func (c *circle) needs(at uint64, payload int) uint64 {
	size := entrySize(payload)
	if left := c.untilEnd(at); left < size {
		return left + size
	}
	return size
}

// adopt writes an existing entry at the position under a new proposal number, and returns the
// position after it. The payload may already be in that place.
func (c *circle) adopt(at Position, h header, payload []byte, proposal, commit uint64) Position {
	h.proposal, h.commit = proposal, commit
	b := c.at(at.Offset)
	if !h.skip {
		copy(b[headerBytes:], payload)
	}
	h.put(b)
	return h.after()
}

// changeAt reports whether the entry at the offset, which must be complete, is a change of members.
func (c *circle) changeAt(offset uint64) bool {
	return binary.LittleEndian.Uint32(c.at(offset)[24:])&changeBit != 0
}

// parseTrusted is a faster form of circle.parse, for an entry that this node has written or has
// already found complete. It skips the checksums, the proposal number and the commit offset. ok is
// false if the entry there does not follow the position.
func (c *circle) parseTrusted(at Position) (after Position, payload []byte, skip, ok bool) {
	b := c.at(at.Offset)[:headerBytes]
	index := binary.LittleEndian.Uint64(b)
	chains := binary.LittleEndian.Uint64(b[16:])
	length := binary.LittleEndian.Uint32(b[24:])
	if index != at.Index+1 || binary.LittleEndian.Uint64(b[8:]) != at.Offset || uint32(chains) != at.Chain {
		return at, nil, false, false
	}
	skip = length&skipBit != 0
	length &^= skipBit | changeBit
	after = Position{Index: index, Offset: at.Offset + entrySize(int(length)), Chain: uint32(chains >> 32)}
	if skip {
		after.Index--
		return after, nil, true, true
	}
	return after, c.at(at.Offset + headerBytes)[:length], false, true
}
