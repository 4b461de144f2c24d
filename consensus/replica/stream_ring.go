package replica

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"
	"sync/atomic"
	"unsafe"

	"exchange/internal/planted"
	"exchange/rdmaio"
)

// The memory of streams is a third protection domain, which every member may always write. It has a
// line of control words and a ring for each possible member, by id. Only that member writes them,
// and never revokes anything: what a deposed leader reads there, it cannot get decided.
//
// A record at an offset of its stream lies at that offset modulo the ring's size, and may wrap:
//
//	0 u32 length of the data
//	4 u32 CRC32C of streamFormat, the stream's number and the offset (u64 each), length and data
//	8     data, then padding to a multiple of 8
//
// So a record that is torn, or is of an earlier lap or stream, is not taken for the next one.
const (
	streamPD rdmaio.PD = 2
	// streamFormat counts the changes of this layout. Members with different ones take none of each
	// other's records, so an application has to tie a new format to a new version of its rules.
	streamFormat = 1

	wordBell = 0 // see rdmaio.Ringer

	controlBytes = 64 // of a member's line, at its id times this
	wordWish     = 0  // the member's wish
	wordEnd      = 8  // offset behind the last record that it has written
	wordPushed   = 16 // of a leader: the index of the last decision that it has pushed
	wordBeat     = 24 // see stream_beat.go

	ringsStart = 4096
	// defaultRingBytes makes the region fit one large page. It bounds a member's records that are
	// not applied yet.
	defaultRingBytes = 124 << 10

	recordHeader = 8
	checkedBytes = 28 // what the CRC covers before the data

	// writesPerLink bounds the WRITEs under way to one member. Records that wait go in one WRITE.
	writesPerLink = 16
)

// wish is the newest stream number that a member has chosen, and whether it wants that stream open.
// It is one word, so that it is never torn.
type wish uint64

func wishOpen(number uint64) wish   { return wish(number<<1 | 1) }
func wishClosed(number uint64) wish { return wish(number << 1) }
func (w wish) number() uint64       { return uint64(w >> 1) }
func (w wish) open() bool           { return w&1 != 0 }

// ring holds the records of one stream.
type ring []byte

func recordSize(length int) uint64 { return uint64(recordHeader+length+7) &^ 7 }

// piece is the memory from one offset towards another, as far as it is contiguous.
func (r ring) piece(from, to uint64) (at uint64, b []byte) {
	at = from % uint64(len(r))
	return at, r[at:min(at+to-from, uint64(len(r)))]
}

// put writes a record without its CRC, which a leader's own records never need.
func (r ring) put(offset uint64, data []byte) {
	at := offset % uint64(len(r))
	binary.LittleEndian.PutUint32(r[at:], uint32(len(data)))
	if n := copy(r[at+recordHeader:], data); n < len(data) {
		copy(r, data[n:])
	}
}

// peek returns the data of a record that put has written: in place, unless it wraps.
func (r ring) peek(offset uint64, scratch []byte) []byte {
	at := offset % uint64(len(r))
	length, rest := int(binary.LittleEndian.Uint32(r[at:])), r[at+recordHeader:]
	if length <= len(rest) {
		return rest[:length]
	}
	return r.copyOut(at, scratch[:length])
}

// seal adds the CRC to a record that put has written, and returns the offset behind it. scratch has
// room for checkedBytes and the data.
func (r ring) seal(number, offset uint64, scratch []byte) uint64 {
	at := offset % uint64(len(r))
	scratch = scratch[:checkedBytes+binary.LittleEndian.Uint32(r[at:])]
	data := r.copyOut(at, scratch[checkedBytes:])
	binary.LittleEndian.PutUint32(r[at+4:], checksum(number, offset, scratch))
	return offset + recordSize(len(data))
}

// get copies a record of another member into scratch, and returns its data if it is complete. The
// copy is checked, since the ring may change meanwhile.
func (r ring) get(number, offset uint64, scratch []byte) (data []byte, ok bool) {
	at := offset % uint64(len(r))
	length, sum := binary.LittleEndian.Uint32(r[at:]), binary.LittleEndian.Uint32(r[at+4:])
	if length == 0 || uint64(length) > uint64(min(len(scratch)-checkedBytes, len(r)-recordHeader)) {
		return nil, false
	}
	scratch = scratch[:checkedBytes+length]
	data = r.copyOut(at, scratch[checkedBytes:])
	return data, checksum(number, offset, scratch) == sum || planted.Bug("record taken unchecked")
}

// copyOut fills data from the record at a place of the ring.
func (r ring) copyOut(at uint64, data []byte) []byte {
	if n := copy(data, r[at+recordHeader:]); n < len(data) {
		copy(data[n:], r)
	}
	return data
}

// checksum fills the first checkedBytes of b, which the data follow, and returns the CRC.
func checksum(number, offset uint64, b []byte) uint32 {
	if planted.Bug("record of any lap or stream") {
		number, offset = 0, 0
	}
	binary.LittleEndian.PutUint64(b, streamFormat)
	binary.LittleEndian.PutUint64(b[8:], number)
	binary.LittleEndian.PutUint64(b[16:], offset)
	binary.LittleEndian.PutUint32(b[24:], uint32(len(b)-checkedBytes))
	return crc32.Checksum(b, castagnoli)
}

// rings are the memory of streams and the connections to that of the other members. They last as
// long as the provider.
type rings struct {
	region []byte
	own    ring // the records that this member keeps
	cq     rdmaio.CompletionQueue
	links  [rdmaio.MaxNodes + 1]*streamLink // nil: this replica, or never a member
	peers  []*streamLink
	waking waking

	posted      int // WRITEs under way
	wr          rdmaio.WorkRequest
	words       [16]byte
	completions [writesPerLink]rdmaio.Completion
}

// streamLink is the way to the memory of another member.
type streamLink struct {
	id     rdmaio.NodeID
	pair   rdmaio.QueuePair
	ringer rdmaio.Ringer // nil: the pair has no bell
	posted int
	copy   remoteCopy
}

// remoteCopy is what was written of the own stream to one incarnation of a member, unless a WRITE
// fails.
type remoteCopy struct {
	incarnation uint64
	wish        wish
	sent, end   uint64 // the offset behind its records, and its wordEnd
	beat        uint64
}

func openRings(r *Replica) (*rings, error) {
	size := cmp.Or(r.cfg.ringBytes, defaultRingBytes)
	region, err := r.provider.Register(streamPD, ringsStart+rdmaio.MaxNodes*size)
	if err != nil {
		return nil, err
	}
	g := &rings{region: region.Bytes()}
	g.own, err = r.provider.AllocLocal(size)
	if err != nil {
		return nil, err
	}
	g.cq, err = r.provider.CreateCQ(writesPerLink * rdmaio.MaxNodes)
	if err != nil {
		return nil, err
	}
	return g, g.connect(r, r.members.connected.ids())
}

// connect makes the members the peers, and lets no others write.
func (g *rings) connect(r *Replica, members []rdmaio.NodeID) (err error) {
	for _, l := range g.peers {
		if !slices.Contains(members, l.id) {
			_ = l.pair.ModifyAccess(0) // its records are not taken either way
		}
	}
	g.peers = g.peers[:0]
	for _, id := range members {
		if int(id) == r.cfg.ID {
			continue
		}
		if g.links[id] == nil {
			l := &streamLink{id: id}
			l.pair, err = r.provider.Connect(id, streamPD, g.cq)
			if err != nil {
				return fmt.Errorf("member %d: %w", id, err)
			}
			l.ringer, _ = l.pair.(rdmaio.Ringer)
			g.links[id] = l
		}
		g.peers = append(g.peers, g.links[id])
	}
	g.findWaking(r)
	return nil
}

func controlAt(member rdmaio.NodeID, word uint64) uint64 { return controlBytes*uint64(member) + word }

func (g *rings) ringAt(member rdmaio.NodeID) uint64 {
	return ringsStart + uint64(member-1)*uint64(len(g.own))
}

// of is the ring that a member writes here.
func (g *rings) of(member rdmaio.NodeID) ring { return g.region[g.ringAt(member):][:len(g.own)] }

func (g *rings) word(at uint64) *uint64 { return (*uint64)(unsafe.Pointer(&g.region[at])) }

// control loads a word that a member writes here.
func (g *rings) control(member rdmaio.NodeID, word uint64) uint64 {
	return atomic.LoadUint64(g.word(controlAt(member, word)))
}

// tend brings pairs back from errors, and lets each member write.
func (g *rings) tend() {
	for _, l := range g.peers {
		if l.ready() && l.pair.Access() == 0 {
			_ = l.pair.ModifyAccess(rdmaio.RemoteWrite) // it is tried again
		}
	}
}

// ready tells whether WRITEs can be posted.
func (l *streamLink) ready() bool {
	switch l.pair.State() {
	case rdmaio.StateReady:
		if now := l.pair.PeerIncarnation(); now != l.copy.incarnation {
			l.copy = remoteCopy{incarnation: now}
		}
		return true
	case rdmaio.StateError:
		l.copy = remoteCopy{}
		_ = l.pair.Reset()
	}
	return false
}

// post starts a WRITE; false: there is no room for it, or the pair has failed.
func (g *rings) post(l *streamLink, at uint64, b []byte) bool {
	if l.posted == writesPerLink {
		return false
	}
	g.wr.Opcode, g.wr.RemoteOffset, g.wr.Local = rdmaio.Write, at, b
	err := l.pair.PostSend(&g.wr)
	if err == rdmaio.ErrBadRequest {
		panic(fmt.Sprintf("replica: bad work request: %d bytes at %d", len(b), at))
	}
	if err == nil {
		l.posted++
		g.posted++
	}
	return err == nil
}

// postWords starts a WRITE of one control word or two, and rings the bell behind it.
func (g *rings) postWords(l *streamLink, at uint64, words ...uint64) bool {
	for i, w := range words {
		binary.NativeEndian.PutUint64(g.words[8*i:], w)
	}
	if !g.post(l, at, g.words[:8*len(words)]) {
		return false
	}
	if l.ringer != nil {
		l.ringer.Ring(wordBell)
	}
	return true
}

// complete takes the outcomes of WRITEs. After a failure everything is written again.
func (g *rings) complete() {
	for more := true; more && g.posted > 0; {
		n := g.cq.Poll(g.completions[:])
		for i := range n {
			l := g.links[g.completions[i].Peer]
			l.posted--
			if g.completions[i].Status != rdmaio.Success {
				l.copy = remoteCopy{}
			}
		}
		g.posted -= n
		more = n == len(g.completions)
	}
}
