package simulate

import (
	"cmp"
	"slices"
	"time"

	"exchange/book"
)

// rushRules follow the instruments of the rushes by their commands and events alone. No order may
// trade once its end is due, however much work is unfinished (docs/reference/book/large-orders.md).
type rushRules struct {
	listed bool
	// busy: the last command has left one of the instruments busy.
	busy bool
	// waiting has the orders that were sequenced and have no answer yet, and orders the open ones.
	waiting     map[book.ClientID]*rushOrder
	orders      map[uint64]*rushOrder
	newIcebergs int // of the present rush
	// leftAt is when the seller's connection ended; 0: it has one. overdue: its grace has ended in
	// an outage.
	leftAt  int64
	overdue bool
	others  []book.Event
}

type rushOrder struct {
	id                  book.ClientID
	session, instrument uint16
	expire              int64
	// ended says what has ended the order; empty: nothing has.
	ended string
}

func newRushRules() rushRules {
	return rushRules{waiting: map[book.ClientID]*rushOrder{}, orders: map[uint64]*rushOrder{}}
}

// follow checks a command's events, as far as they concern the instruments and their bidders. It
// gives the other events, valid until the next call.
func (r *rushes) follow(m *book.Market, c *book.Command, events []book.Event) []book.Event {
	if r == nil {
		return events
	}
	w := r.w
	hourly, listed := m.InstrumentBySymbol(hourlySymbol)
	r.listed = listed && m.InstrumentRules(hourly).Calendar != ""
	if seller, known := m.SessionByName(r.seller.name + ">" + venue); known {
		r.followSeller(c, seller, m.Session(seller))
	}
	if int(c.Session) > len(w.clients) && wasTaken(m, c, events) {
		r.followRequest(m, c, events)
	}
	r.others = r.others[:0]
	for i := range events {
		if e := &events[i]; int(e.Session) > len(w.clients) || int(e.Instrument) > len(w.plan.symbols) {
			r.take(e, hourly)
		} else {
			r.others = append(r.others, *e)
		}
	}
	if r.busy {
		r.countMeeting(c, events)
	}
	r.busy = len(m.Backlogs(nil)) > 0
	return r.others
}

// end notes that some orders must not trade any more.
func (r *rushRules) end(why string, means func(*rushOrder) bool) {
	for _, o := range r.orders {
		if means(o) {
			o.ended = cmp.Or(o.ended, why)
		}
	}
	for _, o := range r.waiting {
		if means(o) {
			o.ended = cmp.Or(o.ended, why)
		}
	}
}

// followSeller notes when the seller leaves, and when the cancel of its orders is due.
func (r *rushRules) followSeller(c *book.Command, number uint16, s book.Session) {
	if s.Connected {
		r.leftAt, r.overdue = 0, false
		return
	}
	r.leftAt = cmp.Or(r.leftAt, c.Time)
	if c.Kind == book.CancelSession && c.Session == number && c.Epoch == s.Epoch ||
		r.overdue && c.Time > r.leftAt+int64(outageLength/2) {
		r.end("its cancel on disconnect was due", func(o *rushOrder) bool { return o.session == number })
	}
}

// followRequest takes a request of a bidder.
func (r *rushes) followRequest(m *book.Market, c *book.Command, events []book.Event) {
	switch c.Kind {
	case book.Enter:
		r.waiting[c.ClientID] = &rushOrder{id: c.ClientID, session: c.Session, instrument: c.Instrument, expire: c.Expire}
	case book.Cancel:
		r.end("its cancel was sequenced", func(o *rushOrder) bool { return o.session == c.Session && o.id == c.OrigID })
		if !slices.ContainsFunc(events, func(e book.Event) bool { return e.ClientID == c.ClientID }) {
			r.w.violated("command %d: a cancel has to wait", m.Index())
		}
	case book.MassCancel:
		refused := slices.ContainsFunc(events, func(e book.Event) bool { return e.Kind == book.MassCancelled && e.Reason != 0 })
		r.end("its mass cancel was sequenced", func(o *rushOrder) bool {
			return o.session == c.Session && o.instrument == c.Instrument && !refused
		})
	}
}

func (r *rushes) take(e *book.Event, hourly uint16) {
	switch e.Kind {
	case book.Accepted:
		r.orders[e.OrderID] = r.waiting[e.ClientID]
		delete(r.waiting, e.ClientID)
		if e.Side == book.Sell {
			r.newIcebergs++
		}
	case book.Rejected:
		delete(r.waiting, e.ClientID)
	case book.Cancelled:
		if o := r.orders[e.OrderID]; o != nil && o.ended == "" && e.Reason == book.UserRequest {
			r.w.violated("command %d: order %d is cancelled, although no request was meant for it", e.Index, e.OrderID)
		}
		delete(r.orders, e.OrderID)
	case book.Filled:
		if why := r.whyNoTrade(e, hourly); why != "" {
			r.w.violated("command %d: order %d trades after %s", e.Index, e.OrderID, why)
		}
		if e.Leaves == 0 {
			delete(r.orders, e.OrderID)
		}
	}
}

// whyNoTrade returns what was due before a fill; empty: nothing was.
func (r *rushes) whyNoTrade(e *book.Event, hourly uint16) string {
	// The market's time may be that of an earlier leader whose clock is ahead.
	o, byAllClocks := r.orders[e.OrderID], min(e.Time, r.w.slowestClock())
	switch {
	case o == nil:
		return "its end"
	case e.Code != 0:
		return "" // an auction has fixed its fills before
	case o.expire != 0 && o.expire <= e.Time:
		return "its expiry"
	case byAllClocks >= r.w.due():
		return "the end of the day was due"
	case e.Instrument == hourly && isClosing(e.Time) && isClosing(byAllClocks):
		return "the close was due"
	}
	return o.ended
}

// isClosing reports whether continuous trading is over at a time, by hourlyDay.
func isClosing(at int64) bool { return at/int64(time.Second)%3600 >= int64(hourlyDay.ClosingCall) }

// countMeeting counts what has met a busy instrument.
func (r *rushes) countMeeting(c *book.Command, events []book.Event) {
	for _, e := range events {
		switch {
		case int(e.Session) <= len(r.w.clients) || e.Kind != book.Cancelled:
		case e.Reason == book.UserRequest && c.Kind == book.Cancel:
			r.w.came[rushesCancelled]++
		case e.Reason == book.UserRequest:
			r.w.came[rushesMassCancelled]++
		case e.Reason == book.Expired:
			r.w.came[rushesExpired]++
		case e.Reason == book.SessionDisconnected:
			r.w.came[rushesDisconnected]++
		}
	}
	switch c.Kind {
	case book.SetPhase:
		r.w.came[rushesClosed]++
	case book.NewDay:
		r.w.came[rushesAtNight]++
	}
}
