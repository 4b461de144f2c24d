package replica

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"

	"exchange/rdmaio"
)

// relay is an application whose members each send a stream of numbered messages (records) to the
// leader. Its state checks that each stream's records arrive once, in order, complete, and only
// while the stream is open.
type relay struct {
	r     *Replica
	id    int
	state relayState
	fail  func(error)

	// If the field off is set, the cluster does not use streams. If the field unwanted is set, this
	// member wants no stream.
	off, unwanted bool
	holds         int // the id of a member whose records the leader skips with Streams.Pass
	perEntry      int // the most records in one entry; 0 for as many as fit
	longest       int // the most padding in a record, in bytes
	due           int // how many records are still to be sent
	number, sent  uint64
	opened        int
	// The field closed has the reasons why this member's own streams were closed. The field ended
	// has the reasons why it ended streams as the leader.
	closed, ended []string
	order         []int // the member of each proposed record; recorded only if not nil
	scratch       []byte
}

type relayState struct {
	Streams [rdmaio.MaxNodes + 1]Stream
	Next    [rdmaio.MaxNodes + 1]uint64 // how many records of each member's newest stream are applied
	Records uint64
	Hash    uint64
}

// relayHead is the size of a record's header in an entry: kind, member, After and the length of the
// data.
const relayHead = 20

func appendRelayed(dst []byte, number, serial uint64, filling int) []byte {
	dst = binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(dst, number), serial)
	for i := range filling {
		dst = append(dst, byte(serial)+byte(i))
	}
	return dst
}

func (s *relayState) apply(payload []byte) error {
	for len(payload) > 0 {
		kind, member := RecordKind(payload[0]), payload[1]
		after := Stream{binary.LittleEndian.Uint64(payload[2:]), binary.LittleEndian.Uint64(payload[10:]), kind != RecordEnd}
		data := payload[relayHead:][:binary.LittleEndian.Uint16(payload[18:])]
		payload = payload[relayHead+len(data):]
		was := s.Streams[member]
		switch {
		case kind == RecordBegin && after.Number <= was.Number:
			return fmt.Errorf("member %d: stream %d begins twice, or behind stream %d", member, after.Number, was.Number)
		case kind == RecordBegin:
			s.Next[member] = 0
		case !was.Open || after.Number != was.Number:
			return fmt.Errorf("member %d: a record of stream %d, which has ended: %+v", member, after.Number, was)
		case kind == RecordData:
			var want [2048]byte
			if !bytes.Equal(data, appendRelayed(want[:0], was.Number, s.Next[member], max(len(data)-16, 0))) {
				return fmt.Errorf("member %d: wrong record in place of number %d of stream %d: %.24x",
					member, s.Next[member], was.Number, string(data))
			}
			s.Next[member]++
			s.Records++
		}
		s.Streams[member], s.Hash = after, s.Hash*1099511628211+uint64(member)+after.Offset
	}
	return nil
}

func (a *relay) Apply(payload []byte) {
	if err := a.state.apply(payload); err != nil {
		a.fail(err)
	}
}

func (a *relay) Propose(_ int64, dst []byte, room int) []byte {
	streams, end := a.r.Streams(), len(dst)+room
	for n := 0; a.perEntry == 0 || n < a.perEntry; {
		next, ok := streams.Peek()
		if !ok || len(dst)+relayHead+len(next.Data) > end {
			break
		}
		if next.Member == a.holds {
			streams.Pass()
			continue
		}
		dst = binary.LittleEndian.AppendUint64(append(dst, byte(next.Kind), byte(next.Member)), next.After.Number)
		dst = binary.LittleEndian.AppendUint64(dst, next.After.Offset)
		dst = append(binary.LittleEndian.AppendUint16(dst, uint16(len(next.Data))), next.Data...)
		if next.Kind == RecordEnd {
			a.ended = append(a.ended, fmt.Sprintf("%d: %s", next.Member, next.Reason))
		}
		if a.order != nil {
			a.order = append(a.order, next.Member)
		}
		streams.Take()
		n++
	}
	return dst
}

func (a *relay) Turn(int64) bool {
	for ; a.due > 0; a.due, a.sent = a.due-1, a.sent+1 {
		a.scratch = appendRelayed(a.scratch[:0], a.number, a.sent, int(a.sent*37%uint64(a.longest+1)))
		if !a.r.Streams().Send(a.scratch) {
			break
		}
	}
	return false
}

// settled reports whether this member's stream is open, and all its records are applied here.
func (a *relay) settled() bool {
	return a.r.Streams().Open() && a.due == 0 && a.state.Next[a.id] == a.sent
}

func (a *relay) Streaming() (inForce, own bool) { return !a.off, !a.unwanted }
func (a *relay) Stream(member int) Stream       { return a.state.Streams[member] }
func (a *relay) StreamClosed(reason string)     { a.closed = append(a.closed, reason) }
func (a *relay) StreamOpened() {
	a.opened, a.number, a.sent = a.opened+1, a.state.Streams[a.id].Number, 0
}

func (a *relay) Lead()                       {}
func (a *relay) Follow(string) bool          { return true }
func (a *relay) Rest() bool                  { return true }
func (a *relay) State(string) (State, error) { return &relayCopy{a, a.state}, nil }
func (a *relay) Stage() Staged               { return &relayCopy{of: a} }

// relayCopy is a relay's state while it is transferred from one replica to another.
type relayCopy struct {
	of    *relay
	state relayState
}

func (c *relayCopy) Copy() error                { return nil }
func (c *relayCopy) Has() string                { return "" }
func (c *relayCopy) Restore(r io.Reader) error  { return binary.Read(r, binary.LittleEndian, &c.state) }
func (c *relayCopy) Apply(payload []byte) error { return c.state.apply(payload) }
func (c *relayCopy) Install() error {
	c.of.state = c.state
	return nil
}
func (c *relayCopy) WriteTo(w io.Writer) (int64, error) {
	return int64(binary.Size(&c.state)), binary.Write(w, binary.LittleEndian, &c.state)
}
