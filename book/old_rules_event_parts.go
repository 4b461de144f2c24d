package book

import (
	"encoding/binary"
	"math"
	"math/bits"
	"slices"

	"exchange/book/internal/state"
)

// Before IsolationBehaviour one command may have millions of events, and journals have such
// commands. ApplyInParts executes them in little memory, with the same events and hashes:
//
//  1. While the command runs, its events are packed a part at a time, into some 15 bytes each.
//  2. When it is done, the drop copies of all parts are made, and packed behind them.
//  3. The parts are unpacked one after the other: for the rolling hash, and then for the caller.

// partEvents is the size of a part, roughly.
const partEvents = 1 << 14

type eventParts struct {
	// from is how many events make a part; math.MaxInt: the caller wants them all at once.
	from   int
	packed []eventPart
	// tradesAfter counts the trades in the parts behind the one that the caller has.
	tradesAfter uint64
}

type eventPart struct {
	bytes  []byte
	trades uint64
}

// ApplyInParts is ApplyAll for a caller whose memory has a bound. It calls then several times for a
// command with very many events, each time with the next part of them. The market is in its state
// after the command meanwhile. The two fills of a trade are in one part. Only rules before
// IsolationBehaviour have such commands.
func (m *Market) ApplyInParts(commands []Command, out []Event, then func(*Command, []Event)) []Event {
	if !m.rules.bounded() {
		m.parts.from = partEvents
		defer func() { m.parts = eventParts{from: math.MaxInt} }()
	}
	return m.ApplyAll(commands, out, then)
}

// packEvents makes a part of the command's events so far, unless the command will look at them.
func (m *Market) packEvents() {
	if m.copied != 0 || m.out[len(m.out)-1].Kind == Accepted {
		return
	}
	retires := func(s sweep) bool { return s.why >= ParticipantRemoved && s.why <= SessionMoved }
	switch c := m.cmd; c.Kind {
	case Tick, SetPhase, CallTimer:
		if !slices.ContainsFunc(m.sweeps.asked, retires) { // closeRetired makes copies
			m.packFrom(0)
		}
	case Enter, Replace:
		m.packFrom(0)
	case Reduce:
		if c.Protocol != OUCH {
			m.packFrom(0)
		}
	}
}

// packFrom makes a part of the events from first on, and empties the buffer.
func (m *Market) packFrom(first int) {
	m.keepReports()
	if first < len(m.out) {
		m.parts.packed = append(m.parts.packed, pack(m.out[first:]))
	}
	m.out, m.keptUpTo = m.out[:0], 0
}

// finishParts does for a command with parts what Apply does with the events of any other.
func (m *Market) finishParts(c *Command) {
	m.packFrom(0)
	for i, originals := 0, len(m.parts.packed); i < originals && m.sessions.HasDropCopies(); i++ {
		m.out = m.parts.packed[i].unpack(m.out)
		own := len(m.out)
		m.keptUpTo = own
		m.copyReports(0)
		m.packFrom(own)
	}
	l := lanes
	l.take(c.words()[:fixedCommandWords])
	for _, part := range m.parts.packed {
		m.out = part.unpack(m.out)
		for i := range m.out {
			l.take(m.out[i].words()[:fixedEventWords]) // under these rules no event has added fields
		}
	}
	m.counters.stream = hashAdded(l.fold(m.counters.stream, m.counters.time), 0, c.added())
}

// give passes the parts on, and forgets them.
func (t *eventParts) give(c *Command, out []Event, then func(*Command, []Event)) []Event {
	for _, part := range t.packed {
		t.tradesAfter += part.trades
	}
	for i, part := range t.packed {
		t.packed[i], t.tradesAfter = eventPart{}, t.tradesAfter-part.trades
		out = part.unpack(out)
		then(c, out)
	}
	t.packed = nil
	return out
}

// lastEvents has the last event of each kind, incoming and resting. An event is packed as the index
// of the one that it is compared with, a bit for each word that differs, and those differences.
type lastEvents [2 * eventKinds]Event

func pack(events []Event) (p eventPart) {
	var last lastEvents
	for i := range events {
		e := &events[i]
		which := 2*uint64(e.Kind) + state.Flag(e.Resting)
		before, changed := last[which].words(), uint64(0)
		for k, w := range e.words() {
			changed |= state.Flag(w != before[k]) << k
		}
		p.bytes = binary.AppendUvarint(append(p.bytes, byte(which)), changed)
		for ; changed != 0; changed &= changed - 1 {
			k := bits.TrailingZeros64(changed)
			p.bytes = binary.AppendVarint(p.bytes, int64(e.words()[k]-before[k]))
		}
		last[which] = *e
		p.trades += state.Flag(e.Kind == Filled && e.Resting && e.Flags&DropCopy == 0)
	}
	return p
}

// unpack returns the part's events, in the memory of dst.
func (p eventPart) unpack(dst []Event) []Event {
	var last lastEvents
	dst = dst[:0]
	for rest := p.bytes; len(rest) > 0; {
		e := &last[rest[0]]
		changed, n := binary.Uvarint(rest[1:])
		for rest = rest[1+n:]; changed != 0; changed &= changed - 1 {
			more, n := binary.Varint(rest)
			e.words()[bits.TrailingZeros64(changed)] += uint64(more)
			rest = rest[n:]
		}
		dst = append(dst, *e)
	}
	return dst
}
