package connect

import (
	"testing"
	"time"

	"exchange/book"
	"exchange/fix"
	"exchange/ouch"
)

// slowProgram is a session whose callbacks take virtual time, in which the exchange goes on.
type slowProgram struct {
	*wire
	protocol protocol
	// The field closedAt is when the exchange has closed the connection, or 0.
	closedAt int64
}

// pass lets the exchange work for a while.
func (p *slowProgram) pass(d time.Duration) {
	for end := p.now + int64(d); p.now < end; p.now += int64(100 * time.Millisecond) {
		p.up = append(p.up, p.protocol.Bytes()...)
		p.protocol.Sent(len(p.protocol.Bytes()))
		p.serve(func(n int) int { return n })
		if closed, _ := p.acceptor.Closed(); closed && p.closedAt == 0 {
			p.closedAt = p.now
		}
	}
}

// fillAtOnce gives a session 20 fills in one read, and returns how much later the exchange has
// closed the connection, or 0 if it is open after the last callback.
func fillAtOnce[I any](p *slowProgram, s *Session[I], order func(I, int64, int)) time.Duration {
	const fills = 20
	read := func() {
		p.pass(time.Millisecond)
		b := p.down
		p.down = nil
		s.step(func(now int64) { s.receive(now, b, nil, "", new(outcome)) })
	}
	p.protocol = s.protocol
	s.protocol.connect(p.now)
	read()
	read()
	for id := range fills {
		order(s.Initiator, p.now, id)
	}
	read()
	p.sell(fills)
	began := p.now
	read()
	return time.Duration(max(p.closedAt-began, 0))
}

func TestOnlyAHungProgramWithCancelOnDisconnectIsCutEarly(t *testing.T) {
	for name, c := range map[string]struct {
		protocol  book.Protocol
		cancels   bool
		heartbeat uint16
		// The first callbacks take the given time each.
		slow  int
		takes time.Duration
		cut   bool
	}{
		"FIX, hung":                   {book.FIX, true, 0, 1, 10 * time.Second, true},
		"FIX, slow":                   {book.FIX, true, 0, 20, 2 * time.Second, false},
		"FIX, nothing to cancel":      {book.FIX, false, 0, 1, 10 * time.Second, false},
		"FIX, with its own heartbeat": {book.FIX, true, 30, 1, 10 * time.Second, false},
		"OUCH, hung":                  {book.OUCH, true, 0, 1, 10 * time.Second, true},
		"OUCH, slow":                  {book.OUCH, true, 0, 20, 2 * time.Second, false},
		"OUCH, nothing to cancel":     {book.OUCH, false, 0, 1, 10 * time.Second, false},
	} {
		t.Run(name, func(t *testing.T) {
			p, fills := &slowProgram{wire: newVenue(&plan{protocol: c.protocol, cancels: c.cancels}).accept()}, 0
			onFill := func(isFill bool) {
				if isFill && fills < c.slow {
					fills++
					p.pass(c.takes)
				}
			}
			o := Options{Credentials: own, HeartBtInt: c.heartbeat, Clock: func() time.Time { return time.Unix(0, p.now) },
				OnReceived: func(_ *fix.Initiator, m *fix.Received, _ int64) { onFill(m.ExecType == 'F') },
				OnReport:   func(_ *ouch.Initiator, _ uint64, r *ouch.Report, _ int64) { onFill(r.Type == ouch.Executed) }}
			var after time.Duration
			if c.protocol == book.FIX {
				after = fillAtOnce(p, NewFIX(o), func(i *fix.Initiator, now int64, id int) { bid(i, now, id) })
			} else {
				after = fillAtOnce(p, NewOUCH(o), func(i *ouch.Initiator, now int64, _ int) { sendOUCHBid(t, i, now) })
			}
			if fills != c.slow || (after != 0) != c.cut || after > 4500*time.Millisecond {
				t.Errorf("%d of %d slow callbacks ran, and the exchange closed after %v", fills, c.slow, after)
			}
		})
	}
}
