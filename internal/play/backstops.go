package play

import (
	"context"

	"exchange/book"
)

// backstops is what the player knows of a flow's backstops. They must outlast a close and a new
// day, which no OUCH order does, so Options.MoveBackstops enters them in another way.
type backstops struct {
	wanted, standing [2]int64 // prices by side
	qty              int64
	// due is set until a move to the wanted prices has succeeded.
	due bool
	// failing is set after a move has failed, and acceptedBefore is Result.Accepted at that time.
	failing        bool
	acceptedBefore int
	warned         bool
}

// followBackstops moves the backstops before an order, if that is due, and reports whether the step
// is to be sent. A halted or closed market refuses the move. The old backstops then stay, and the
// move is tried again before each order, so the first new quote already has new backstops. An order
// that would trade with one of the flow's own backstops is left out.
func (p *player) followBackstops(ctx context.Context, s *step) (send bool) {
	b := &p.backstops
	switch s.op {
	case opSweep:
		return true
	case opBackstop:
		b.wanted[s.side], b.qty, b.due = s.price, s.qty, true
		return false
	}
	if b.due {
		var err error
		b.standing, err = p.MoveBackstops(ctx, b.wanted, b.qty)
		b.due = err != nil
		p.noteMove(err)
	}
	if s.side == book.Buy {
		return b.standing[book.Sell] == 0 || s.price < b.standing[book.Sell]
	}
	return s.price > b.standing[book.Buy]
}

// noteMove warns once if the market keeps refusing the backstops while it accepts the quotes. A
// halt or a close refuses both, and needs no warning.
func (p *player) noteMove(err error) {
	b, accepted := &p.backstops, 0
	p.session.Locked(func(int64) { accepted = p.result.Accepted })
	if !b.failing {
		b.acceptedBefore = accepted
	}
	b.failing = err != nil
	if b.failing && !b.warned && accepted > b.acceptedBefore+generatedResting && p.OnBackstopsRefused != nil {
		b.warned = true
		p.OnBackstopsRefused(err)
	}
}
