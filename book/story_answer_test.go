package book

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/cockroachdb/datadriven"
)

// event formats an event for a golden test, and omits the fields that are zero.
func (s *story) event(e *Event) string {
	if line := s.venueEvent(e); line != "" {
		return line
	}
	if e.Kind == QuoteAnswered {
		return s.quoteAnswer(e)
	}
	b := e.Kind.String()
	add := func(format string, args ...any) { b += " " + fmt.Sprintf(format, args...) }
	if e.Session != 0 {
		add("%s", s.m.Session(e.Session).Name)
		if e.OutSeq != 0 {
			b += "#" + strconv.FormatUint(e.OutSeq, 10)
		}
	}
	if e.Code != 0 {
		add("%c", e.Code)
	}
	if e.Kind == SessionMessageSent {
		if e.ClientID[0] == NumberedID {
			add("%s", idName(&e.ClientID))
		} else if text := e.ClientID.Text() + e.OrigID.Text(); text != "" {
			add("%q", text)
		}
	} else {
		if e.ClientID != (ClientID{}) {
			add("%s", idName(&e.ClientID))
		}
		if fill := e.Amends(); e.OrigID[0] == 0 && fill.Match != 0 {
			add("(of #%d)", fill.OutSeq)
		} else if e.OrigID != (ClientID{}) {
			add("(%s)", idName(&e.OrigID))
		}
	}
	if (e.Kind >= Accepted && e.Kind <= CancelRejected || e.Kind == Triggered || e.Kind == Refreshed || e.Kind == Told || e.Kind == TradeCancelled) && e.Qty != 0 {
		add("%s", terseTerms(e.Side, e.Qty, e.Price, e.Type, e.TIF, e.Conditions, e.StopPrice))
	}
	if e.Match != 0 {
		add("traded %d@%d match=%d", e.LastQty, e.LastPrice, e.Match)
		if e.Fee != 0 {
			add("fee=%d", e.Fee)
		}
		if e.Resting {
			add("resting")
		}
	} else if e.LastPrice != 0 {
		add("prevented %d@%d", e.LastQty, e.LastPrice)
		if e.Resting {
			add("resting")
		}
	} else if e.LastQty != 0 {
		add("off=%d", e.LastQty)
	}
	heartbeat, flags, shown := e.Seconds, e.Flags, e.Shown
	if e.Reason.IsLimit() {
		add("limit=%d", e.Limit())
		shown = 0
	}
	if e.Kind == Told || e.Kind == CancelRejected {
		if why := e.Ended(); why != NoReason {
			add("over: %q", why)
		}
		if flags&Amended != 0 {
			add("amended")
		}
		heartbeat, flags = 0, 0
	}
	for _, f := range []struct {
		name  string
		value uint64
	}{
		{"order", e.OrderID}, {"ref", e.Ref}, {"oldref", e.OldRef}, {"cum", uint64(e.Cum)}, {"open", uint64(e.Leaves)}, {"notional", uint64(e.Notional)},
		{"shown", uint64(shown)}, {"heartbeat", uint64(heartbeat)}, {"flags", uint64(flags)},
	} {
		if f.value != 0 {
			add("%s=%d", f.name, f.value)
		}
	}
	if e.Instrument > 1 || e.Instrument == 1 && e.Kind < Accepted {
		add("%s", s.m.Instrument(e.Instrument).Symbol)
	}
	switch e.Kind {
	case MassCancelled, Operated:
		add("orders=%d", e.Qty)
	case ReferenceChanged:
		add("number=%d", e.Qty)
	case InstrumentListed:
		add("tick=%d lot=%d", e.Price, e.Qty)
	case SessionMessageSent, SessionClosed, CommandDropped:
		add("epoch=%d next=%d", e.Epoch, e.NextIn)
	}
	switch {
	case e.Kind == SessionMessageSent || e.Session != 0 && s.m.Session(e.Session).Protocol == OUCH && e.Kind == Rejected:
		if e.RefTag != 0 {
			add("tag=%d", e.RefTag)
		}
	case e.Kind == Replaced || e.Kind == Reduced || e.Kind == Told:
		if d, ok := s.m.Details().Get(e.Details()); ok {
			add("{%s}", details(&d))
		}
	}
	if e.Reason != NoReason {
		add("because %q", e.Reason)
	}
	if e.FeedSeq != 0 {
		add("[feed %d %c]", e.FeedSeq, e.Feed)
	}
	return b
}

// details formats an order's optional fields.
func details(d *Details) string {
	var words []string
	for _, f := range []struct {
		name  string
		value int64
	}{{"gtd", d.Expire}, {"trail", d.Trail}, {"min", d.MinQty}, {"show", d.Display}, {"stp", int64(d.SelfTrade)}} {
		if f.value != 0 {
			words = append(words, fmt.Sprintf("%s=%d", f.name, f.value))
		}
	}
	if d.Fields != "" {
		words = append(words, strings.ReplaceAll(strings.TrimSuffix(d.Fields, string(rune(FieldEnd))), string(rune(FieldEnd)), " "))
	}
	return strings.Join(words, " ")
}

func (s *story) book(symbol string) string {
	var out strings.Builder
	for _, side := range []Side{Buy, Sell} {
		for _, o := range s.m.RestingOrders(s.instrument(symbol), side, nil) {
			out.WriteString(s.resting(&o))
		}
	}
	for _, side := range []Side{Buy, Sell} {
		for _, o := range s.m.WaitingOrders(s.instrument(symbol), side, nil) {
			out.WriteString("waiting: " + s.resting(&o))
		}
	}
	if out.Len() == 0 {
		return "empty\n"
	}
	return out.String()
}

// terseTerms formats an order's terms in a short form.
func terseTerms(side Side, qty, price int64, typ OrderType, tif TimeInForce, conditions Conditions, stop int64) string {
	b := fmt.Sprintf("%s %d@%d", side, qty, price)
	if typ == MarketOrder || typ == Stop || typ == TrailingStop {
		b = fmt.Sprintf("%s %d@market", side, qty)
	}
	if typ == Budget {
		b = fmt.Sprintf("%s %d@market budget %d", side, qty, price)
	}
	b += [...]string{"", " ioc", " fok", " gtc", " gtd", " on-open", " on-close"}[tif]
	for i, word := range []string{" post", " slide", " aon", " hidden", "", " quote"} {
		if conditions>>i&1 != 0 {
			b += word
		}
	}
	b += [...]string{"", "", " stop", " stop", " trailing stop", " trailing stop", " to limit", ""}[typ]
	if stop != 0 {
		b += fmt.Sprintf(" at %d", stop)
	}
	return b
}

func (s *story) resting(o *RestingOrder) string {
	b := fmt.Sprintf("%s %s of %s ref=%d", terseTerms(o.Side, o.Open, o.Price, o.Type, o.TIF, o.Conditions, o.StopPrice),
		idName(&o.ClientID), s.m.Session(o.Session).Name, o.Ref)
	if o.Display != 0 {
		b += fmt.Sprintf(" shown=%d of %d", o.Shown, o.Display)
	}
	return b + "\n"
}

// best formats the best displayed bid and offer, with their displayed quantities.
func (s *story) best(d *datadriven.TestData) string {
	symbol := "ABC"
	if len(d.CmdArgs) == 1 {
		symbol = d.CmdArgs[0].Key
	}
	var out strings.Builder
	for _, side := range []Side{Buy, Sell} {
		price, ok := s.m.Best(s.instrument(symbol), side)
		levels := s.m.Depth(s.instrument(symbol), side, 1, nil)
		if ok != (len(levels) == 1) || ok && levels[0].Price != price {
			s.t.Fatalf("the best %v is %d, %v; the depth's %+v", side, price, ok, levels)
		}
		if ok {
			fmt.Fprintf(&out, "%s %d@%d\n", side, levels[0].Qty, price)
		} else {
			fmt.Fprintf(&out, "%s nothing\n", side)
		}
	}
	return out.String()
}

func (s *story) depth(d *datadriven.TestData) string {
	symbol := "ABC"
	if len(d.CmdArgs) == 2 {
		symbol = d.CmdArgs[1].Key
	}
	var out strings.Builder
	for _, side := range []Side{Buy, Sell} {
		for _, l := range s.m.Depth(s.instrument(symbol), side, s.number(d.CmdArgs[0].Key), nil) {
			fmt.Fprintf(&out, "%s %d@%d orders=%d stamp=%d\n", side, l.Qty, l.Price, l.Orders, l.Stamp)
		}
	}
	if out.Len() == 0 {
		return "nothing is shown\n"
	}
	return out.String()
}

func (s *story) sessions() string {
	var out strings.Builder
	for n := 1; n <= s.m.NumSessions(); n++ {
		v := s.m.Session(uint16(n))
		state := "away"
		if v.Connected {
			state = "connected"
		}
		fmt.Fprintf(&out, "%s %s epoch=%d in=%d out=%d orders=%d\n", v.Name, state, v.Epoch, v.NextIn, v.NextOut, v.OpenOrders)
	}
	return out.String()
}

func (s *story) restore() string {
	snapshot := s.m.AppendSnapshot(nil)
	m, err := RestoreMarket(s.limits, snapshot)
	if err != nil {
		return err.Error() + "\n"
	}
	if m.Hash() != s.m.Hash() || m.StreamHash() != s.m.StreamHash() || string(m.AppendSnapshot(nil)) != string(snapshot) {
		s.t.Fatal("the restored market differs")
	}
	m.sweeps.sizes = s.m.sweeps.sizes
	s.m = m
	return "restored\n"
}
