package ws

import (
	"errors"
	"fmt"
)

// Why a client cannot go on at a sequence number; the texts are the reason of its error message.
var (
	// ErrTooOld: the events after it are no longer kept.
	ErrTooOld = errors.New("too_old")
	// ErrNotYet: this replica has not come so far.
	ErrNotYet = errors.New("not_yet")
)

// Cursor reads what some streams had of one product, from the events that were kept: Full, Matches,
// and Level2 beside one of them.
type Cursor struct {
	p     *Product
	set   Set
	next  uint64 // number of the next record in the ring
	after uint64 // the sequence that the client saw: events up to it are left out
	past  *past  // the book before the next record; nil without Level2
}

// Product is whose events they are, Channel the first of the streams.
func (c *Cursor) Product() *Product { return c.p }

// Channel is the first of the streams.
func (c *Cursor) Channel() (first Channel) {
	for first < streams && !c.set.Has(first) {
		first++
	}
	return first
}

// Drop leaves a stream out from now on.
func (c *Cursor) Drop(channel Channel) { c.set &^= SetOf(channel) }

// Resume makes a cursor of one stream, Full or Matches, that begins behind a sequence number. The
// error is ErrTooOld or ErrNotYet, with the bounds.
func (m *Market) Resume(p *Product, channel Channel, after uint64) (Cursor, error) {
	return m.Replay(p, SetOf(channel), after)
}

// Replay makes a cursor that begins behind a sequence number: the streams together, as TakeMixed
// gives them. Level2 begins with the command that the number belongs to, whose update the client
// may lack, and tells the number as the sequence before it; behind the last event there is CatchUp
// has that update. The error is ErrTooOld or ErrNotYet, with the bounds.
func (m *Market) Replay(p *Product, set Set, after uint64) (Cursor, error) {
	n, err := m.behind(p, after)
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

// behind gives the ring's number of the first record of a product behind a sequence number, the
// next to come if there is none yet.
func (m *Market) behind(p *Product, after uint64) (uint64, error) {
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

// Read appends the frames of the next commands, and stops when they have so many bytes. It tells
// whether the last event there is was reached: from then on the product's streams go on where the
// cursor ends. The error is ErrTooOld: the reader was so slow that the events are gone.
func (m *Market) Read(dst []byte, c *Cursor, bytes int) (out []byte, done bool, err error) {
	var matches []byte
	var touched []priceLevel
	var last *record // of the command being read
	end := func() {
		if last == nil {
			return
		}
		dst = append(dst, matches...)
		if c.set.Has(Level2) {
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
			dst = m.appendEvent(dst, c.p, r)
		}
		if r.sequence > c.after && c.set.Has(Matches) && r.ofTrades() {
			matches = m.appendEvent(matches, c.p, r)
		}
		if l, _, shown := r.level(); shown && c.past != nil {
			c.past.apply(r, 1)
			touched = append(touched, l)
		}
	}
}

// CatchUp appends the level2 frame that brings a book which is right at a sequence number up to
// now: the levels that were touched since, as they are. It begins with the command that the number
// belongs to: a client that saw the number in another channel may lack that update. Nothing if that
// touched no level and nothing followed. The error is ErrTooOld or ErrNotYet.
func (m *Market) CatchUp(dst []byte, p *Product, after uint64) ([]byte, error) {
	if _, err := m.behind(p, after); err != nil {
		return dst, err
	}
	touched := p.lately
	if after < p.sequence {
		n, err := m.beginOf(p, after)
		if err != nil {
			return dst, err
		}
		for touched = nil; n < m.ring.next; n++ {
			if r := m.ring.at(n); r.locate == p.book.Locate {
				if l, _, shown := r.level(); shown {
					touched = append(touched, l)
				}
			}
		}
		touched = distinct(touched)
	} else if len(touched) == 0 {
		return dst, nil
	}
	return m.appendUpdate(dst, p, &update{m.time, p.sequence, after, touched, p.book}), nil
}
