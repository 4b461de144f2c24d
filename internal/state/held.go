package state

import (
	"encoding/binary"
	"fmt"
	"io"
	"math"
	"slices"

	"exchange/book"
	"exchange/internal/config"
)

// The market runs ahead of the disks. The events of an entry are held until the cluster's
// durability policy is met for it, and are then filed in order. With a policy that releases an
// entry before it is applied, nothing is ever held.

// AwaitReleases has the outbox hold the events of all entries that Release has not named.
func (o *Outbox) AwaitReleases() { o.held.released = 0 }

// AwaitsReleases reports whether BeginEntry must be called before each entry.
func (o *Outbox) AwaitsReleases() bool { return o.held.released != allReleased }

// BeginEntry names the entry whose events follow, and the length of its payload.
func (o *Outbox) BeginEntry(index uint64, payloadBytes int) {
	o.holds = index > o.held.released
	if o.holds {
		o.held.begin(index, payloadBytes)
	}
}

// Release files the held events of the entries up to an index.
func (o *Outbox) Release(index uint64) {
	o.held.released = index
	if o.held.waiting() > 0 {
		o.Reports.BeginBatch()
		o.held.release(o.fileReleased)
		o.Reports.EndBatch()
	}
}

// fileReleased files one block of released events. Many blocks may be released at once, so it shows
// the other replicas that this one makes progress.
func (o *Outbox) fileReleased(events []book.Event) {
	o.file(events)
	o.beat()
}

// HeldEntries returns how many entries wait for their release.
func (o *Outbox) HeldEntries() int { return o.held.waiting() }

// FiledUpTo returns the last entry whose events are filed. If nothing is held, that is above every
// entry.
func (o *Outbox) FiledUpTo() uint64 {
	if o.held.waiting() == 0 {
		return allReleased
	}
	return o.held.released
}

// Full reports whether so much is held that the leader must take no more orders.
func (o *Outbox) Full() bool { return o.held.bytes >= heldAtMost(o.cfg) || o.FullOfEvents() }

// FullOfEvents reports whether so many events are held that the leader must not propose pieces of
// large work either.
func (o *Outbox) FullOfEvents() bool { return o.held.count() >= heldEventsAtMost }

// held is the queue of held events.
type held struct {
	events  eventQueue
	entries []heldEntry // in order
	gone    int         // of entries: so many at the front have left
	bytes   int         // of the payloads of the others
	// released is the last entry whose output may leave.
	released uint64
}

// heldEntry says how many of the held events are an entry's.
type heldEntry struct {
	index  uint64
	events int
	bytes  int // of its payload
}

const (
	// allReleased is above every entry: nothing is held.
	allReleased = math.MaxUint64
	// compactAfter is how many entries must have left before their places are used again. They must
	// also be half of all places, so that moving the rest costs little for each entry.
	compactAfter = 1 << 10
)

// heldAtMost returns the bytes of held entries at which the leader takes no more orders. As many
// may be under way then. So only a state's last entries, of twice as many bytes, can be unreleased.
func heldAtMost(c *config.Config) int { return c.Limits.LogBytes }

// A short entry may have many events, so those have bounds too. The leader proposes neither orders
// nor pieces of large work while heldEventsAtMost wait. In a replay, an entry counts as released
// when replayedEventsAtMost events follow it.
const (
	heldEventsAtMost     = 1 << 17
	replayedEventsAtMost = 4 * heldEventsAtMost
)

// count returns how many events are held.
func (h *held) count() int { return h.events.count }

// begin holds an entry, whose events follow.
func (h *held) begin(index uint64, payload int) {
	h.entries = append(h.entries, heldEntry{index: index, bytes: payload})
	h.bytes += payload
}

// add takes over events of the last entry.
func (h *held) add(events []book.Event) {
	h.events.push(events)
	h.entries[len(h.entries)-1].events += len(events)
}

// waiting returns how many entries are held.
func (h *held) waiting() int { return len(h.entries) - h.gone }

// trim files the entries that must have been released, since over atMost bytes follow them.
func (h *held) trim(atMost int, file func([]book.Event)) {
	n := h.gone
	for left := h.bytes; left > atMost; n++ {
		left -= h.entries[n].bytes
	}
	if n > h.gone {
		was := h.released
		h.released = h.entries[n-1].index
		h.release(file)
		h.released = was
	}
}

// trimEvents files the oldest entries until at most so many events are held.
func (h *held) trimEvents(atMost int, file func([]book.Event)) {
	if h.count() <= atMost {
		return
	}
	left, bytes := h.count(), h.bytes
	for n := h.gone; left > atMost; n++ {
		left, bytes = left-h.entries[n].events, bytes-h.entries[n].bytes
	}
	h.trim(bytes, file)
}

// release files the events of released entries, in order.
func (h *held) release(file func([]book.Event)) {
	events := 0
	for h.gone < len(h.entries) && h.entries[h.gone].index <= h.released {
		events += h.entries[h.gone].events
		h.bytes -= h.entries[h.gone].bytes
		h.gone++
	}
	h.events.pop(events, file)
	if h.gone == len(h.entries) || h.gone >= compactAfter && 2*h.gone >= len(h.entries) {
		h.entries = h.entries[:copy(h.entries, h.entries[h.gone:])]
		h.gone = 0
	}
}

// copied returns a copy of the queue, for a snapshot.
func (h *held) copied() *held {
	c := &held{entries: slices.Clone(h.entries[h.gone:]), bytes: h.bytes}
	c.events.push(h.events.all())
	return c
}

// encode writes the held events as a section of a snapshot, little endian:
//
//	u32 entries; for each: u64 index, u32 bytes of its payload, u32 count of events, the events
func (h *held) encode(out io.Writer) error {
	b := binary.LittleEndian.AppendUint32(nil, uint32(len(h.entries)))
	events := h.events.all()
	for _, e := range h.entries {
		b = binary.LittleEndian.AppendUint64(b, e.index)
		b = binary.LittleEndian.AppendUint32(b, uint32(e.bytes))
		b = binary.LittleEndian.AppendUint32(b, uint32(e.events))
		for i := range events[:e.events] {
			b = events[i].AppendTo(b)
		}
		events = events[e.events:]
		if _, err := out.Write(b); err != nil {
			return err
		}
		b = b[:0]
	}
	_, err := out.Write(b)
	return err
}

// decode reads what encode wrote, and returns the bytes after it.
func (h *held) decode(b []byte) (rest []byte, err error) {
	if len(b) < 4 {
		return nil, io.ErrUnexpectedEOF
	}
	entries := binary.LittleEndian.Uint32(b)
	b = b[4:]
	var e book.Event
	var events []book.Event
	for last := uint64(0); entries > 0; entries-- {
		if len(b) < 16 {
			return nil, io.ErrUnexpectedEOF
		}
		index, payload, count := binary.LittleEndian.Uint64(b), binary.LittleEndian.Uint32(b[8:]),
			binary.LittleEndian.Uint32(b[12:])
		if index <= last {
			return nil, fmt.Errorf("the output held for entry %d follows that of entry %d", index, last)
		}
		h.begin(index, int(payload))
		b = b[16:]
		for events = events[:0]; count > 0; count-- {
			n, err := book.DecodeEvent(b, &e)
			if err != nil {
				return nil, err
			}
			events, b = append(events, e), b[n:]
		}
		h.add(events)
		last = index
	}
	return b, nil
}
