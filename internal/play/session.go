package play

import (
	"errors"
	"fmt"

	"exchange/ouch"
	"exchange/ouch/soupbin"
)

// The session calls these methods: refused without its lock, and the others under it.

func (p *player) notify() {
	select {
	case p.wake <- struct{}{}:
	default:
	}
}

func (p *player) report(_ *ouch.Initiator, _ uint64, r *ouch.Report, _ int64) {
	defer p.notify()
	switch {
	case r.Type == ouch.QueryAnswer:
		p.asking = false
		p.endMatching()
	case r.Type == ouch.SystemEvent:
		if r.Event == ouch.DayStarts {
			p.dayStarted()
		}
	case r.Type == ouch.Rejected && r.UserRefNum == p.cleared:
		p.fail(fmt.Errorf("the market refuses the instrument: %v; see `exchange admin instrument list`",
			r.RejectReason))
	case p.alone && (r.Type == ouch.Accepted && r.ClOrdID != p.mark ||
		r.Type == ouch.MassCancelAnswer && r.UserRefNum != p.cleared):
		p.fail(fmt.Errorf("another program trades with the account %s; end it, or choose another account",
			p.Session.Username))
	default:
		p.take(r)
	}
}

// dayStarted ends the orders of the day before whose cancels the player has missed.
func (p *player) dayStarted() {
	for _, o := range p.byNumber {
		if o.accepted {
			p.lose(o.offer)
			p.end(o)
		}
	}
}

// sessionEnded gives up the requests of a day that has ended. The flow goes on in the next day.
func (p *player) sessionEnded(unanswered []ouch.Request) {
	for _, q := range unanswered {
		if o := p.byNumber[q.UserRefNum]; o != nil && q.Type == ouch.EnterOrder {
			if o.counted {
				p.result.reject("the trading day ended before the market took the order", 0)
			}
			p.lose(o.offer)
			p.end(o)
		}
	}
	p.notify()
}

func (p *player) refused(address string, why error) {
	p.refusal.Store(&why)
	if refusal, is := errors.AsType[*ouch.LoginError](why); is && refusal.Reason == soupbin.NotAuthorized {
		p.fail(fmt.Errorf("no login as %s at %s: %w; check the account and its password", p.Session.Username,
			address, why))
	}
}
