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

func (p *player) report(i *ouch.Initiator, _ uint64, r *ouch.Report, _ int64) {
	defer p.notify()
	switch {
	case r.Type == ouch.QueryAnswer:
		p.asking = false
		p.settleBelow(r.UserRefNum)
	case r.Type == ouch.SystemEvent: // a new day's query would be answered with 1
		p.settleBelow(i.NextUserRefNum())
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

func (p *player) settleBelow(number uint32) {
	p.settled = max(p.settled, number)
	p.answered(&order{number: number})
}

// sessionEnded gives up the orders of a day that has ended. The flow goes on in the next day.
func (p *player) sessionEnded(unanswered []ouch.Request) {
	for _, q := range unanswered {
		if o := p.byNumber[q.UserRefNum]; o != nil && q.Type == ouch.EnterOrder {
			p.reject("the trading day ended before the market took the order")
			p.end(o)
		}
	}
	p.settleBelow(p.session.Initiator.NextUserRefNum())
	p.notify()
}

func (p *player) refused(address string, why error) {
	p.refusal.Store(&why)
	if refusal, is := errors.AsType[*ouch.LoginError](why); is && refusal.Reason == soupbin.NotAuthorized {
		p.fail(fmt.Errorf("no login as %s at %s: %w; check the account and its password", p.Session.Username,
			address, why))
	}
}
