package ws

import (
	"errors"
	"fmt"
	"slices"
)

// A client resumes after the last sequence number that it has seen:
//
//  1. Replay finds the next event in the ring of recent events, and returns a Cursor. For Level2,
//     it also rebuilds the price levels as they were then (past.go).
//  2. Read makes the frames again, command by command, until it reaches the newest event.
//  3. From then on the client gets the live frames from Take or TakeMixed.
//
// A client that has only Level2 needs no cursor. CatchUp gives it one update with all changes.

// These errors say why a client cannot resume at a sequence number. Their texts are sent to the
// client.
var (
	// ErrTooOld means that the events after the sequence number are no longer kept.
	ErrTooOld = errors.New("too_old")
	// ErrNotYet means that this replica has not yet reached the sequence number.
	ErrNotYet = errors.New("not_yet")
)

// Cursor is a position in the replay of one product's recent events. It can replay the channels
// Full and Matches. It can also replay Level2, together with at least one of those two.
type Cursor struct {
	p     *Product
	set   Set
	next  uint64 // position of the next event to read, in the ring of recent events
	after uint64 // the client's last sequence number; events up to it are not sent again
	past  *past  // the price levels before the next event, or nil without Level2
}

// Sequence returns the sequence number of the newest event that the cursor can read.
func (c *Cursor) Sequence() uint64 { return c.p.sequence }

// Drop removes a channel from the rest of the replay.
func (c *Cursor) Drop(channel Channel) { c.set &^= SetOf(channel) }

// Resume is Replay for a single channel, which must be Full or Matches.
func (m *Market) Resume(p *Product, channel Channel, after uint64) (Cursor, error) {
	return m.Replay(p, SetOf(channel), after)
}

// Replay returns a cursor for the events after the given sequence number. With that cursor, Read
// returns the frames of the given channels in the same order as TakeMixed. The error wraps
// ErrTooOld or ErrNotYet.
//
// The client may lack the level2 update of the command that caused its last event. So the replay of
// Level2 starts with that update, and its prev_sequence is the given sequence number. There is one
// exception: at the product's newest sequence number, the cursor does not repeat the update. The
// caller must then get it from CatchUp.
func (m *Market) Replay(p *Product, set Set, after uint64) (Cursor, error) {
	n, err := m.positionAfter(p, after)
	c := Cursor{p: p, set: set, next: n, after: after}
	switch {
	case err != nil || !set.Has(Level2):
	case after == p.sequence:
		c.past = p.bookNow()
		c.past.sequence = after
	default:
		c.next, c.past, err = m.bookBefore(p, after)
	}
	return c, err
}

// positionAfter returns the position, in the ring of recent events, of the product's first event
// after the given sequence number. If there is no such event yet, it returns the ring's next
// position.
func (m *Market) positionAfter(p *Product, after uint64) (uint64, error) {
	if after > p.sequence {
		return 0, fmt.Errorf("%w: %s is at sequence %d here, not at %d", ErrNotYet, p.ID, p.sequence, after)
	}
	if after == p.sequence {
		return m.ring.next, nil
	}
	oldest := p.sequence + 1
	for n := p.last; ; {
		r := m.ring.at(n)
		if r == nil {
			return 0, fmt.Errorf("%w: events of %s are kept from sequence %d on, %d was requested; take a snapshot",
				ErrTooOld, p.ID, oldest, after+1)
		}
		oldest = r.sequence
		if oldest == after+1 {
			return n, nil
		}
		n = r.prev
	}
}

// Read appends the WebSocket frames of the cursor's next events. Once it has appended the given
// number of bytes, it stops after the last event of the current command. The result done is true if
// the cursor has reached the newest event, so that the live frames continue from there. The error
// wraps ErrTooOld if events were dropped before the cursor could read them.
func (m *Market) Read(dst []byte, c *Cursor, bytes int) (out []byte, done bool, err error) {
	var matches []byte
	var touched []levelChange
	var last *record // the last event read of the current command
	end := func() {
		if last == nil {
			return
		}
		dst = append(dst, matches...)
		if c.set.Has(Level2) {
			if last.sequence == c.after {
				markRepeated(touched)
			}
			dst = m.appendUpdate(dst, c.p, &update{last.time, last.sequence, c.past.sequence, distinct(touched),
				c.past})
			c.past.sequence = last.sequence
		}
		last, matches, touched = nil, matches[:0], touched[:0]
	}
	for limit := len(dst) + bytes; ; c.next++ {
		if c.next >= m.ring.next {
			end()
			return dst, true, nil
		}
		r := m.ring.at(c.next)
		if r == nil {
			return dst, false, fmt.Errorf("%w: events of %s were dropped before they were sent; take a snapshot",
				ErrTooOld, c.p.ID)
		}
		if r.locate != c.p.book.Locate {
			continue
		}
		if r.begins {
			end()
			if len(dst) >= limit {
				return dst, false, nil
			}
		}
		last = r
		if r.sequence > c.after && c.set.Has(Full) {
			dst = m.appendEvent(dst, Full, c.p, r)
		}
		if r.sequence > c.after && c.set.Has(Matches) && r.ofTrades() {
			matches = m.appendEvent(matches, Matches, c.p, r)
		}
		if l, shares, shown := r.level(); shown && c.past != nil {
			c.past.apply(r, 1)
			touched = append(touched, levelChange{priceLevel: l, shares: shares})
		}
	}
}

// CatchUp appends one level2 update that brings a client's book from the given sequence number up
// to date. The update has the current size of each level that has changed since then. The error
// wraps ErrTooOld or ErrNotYet.
//
// The update also covers the command that caused the event with that sequence number. The client
// may have seen the event in another channel, but not that command's level2 update. CatchUp appends
// nothing if that command changed no level and no event followed.
func (m *Market) CatchUp(dst []byte, p *Product, after uint64) ([]byte, error) {
	if _, err := m.positionAfter(p, after); err != nil {
		return dst, err
	}
	var touched []levelChange
	if after == p.sequence {
		if len(p.lastTouched) == 0 {
			return dst, nil
		}
		touched = slices.Clone(p.lastTouched)
		markRepeated(touched)
	} else {
		begin, err := m.beginOf(p, after)
		if err != nil {
			return dst, err
		}
		touched = m.changesFrom(p, begin, after)
	}
	return m.appendUpdate(dst, p, &update{m.time, p.sequence, after, touched, p.book}), nil
}

// changesFrom sums up the changes of a product's levels, from a position in the ring of recent
// events on. The client may have the update of the command that caused the event after.
func (m *Market) changesFrom(p *Product, begin, after uint64) (touched []levelChange) {
	inDoubt := true
	for n := begin; n < m.ring.next; n++ {
		r := m.ring.at(n)
		if r.locate != p.book.Locate {
			continue
		}
		if inDoubt && r.begins && r.sequence > after {
			markRepeated(touched)
			inDoubt = false
		}
		if l, shares, shown := r.level(); shown {
			touched = append(touched, levelChange{priceLevel: l, shares: shares})
		}
	}
	return distinct(touched)
}
