package inspect

import (
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"exchange/book"
	"exchange/internal/fixedpoint"
)

// History prints events: all, or those of one order.
type History struct {
	Out   io.Writer
	Order string // its OrderID or one of its ClOrdIDs; "": all
	Found bool   // an event was printed
	// Began is the entry in which the order was accepted or rejected; 0: that was not seen.
	Began uint64

	number uint64 // of the order, once known
}

// Observe takes the events of one command (ReadPast).
func (h *History) Observe(m *book.Market, entry uint64, events []book.Event) {
	for i := range events {
		if e := &events[i]; h.Order == "" || h.is(e) {
			if !h.Found && h.Order != "" && (e.Kind == book.Accepted || e.Kind == book.Rejected) {
				h.Began = entry
			}
			h.Found = true
			fmt.Fprintln(h.Out, describeEvent(m, entry, e))
		}
	}
}

// is tells whether an event is about the order that is asked for.
func (h *History) is(e *book.Event) bool {
	if h.number != 0 {
		return e.OrderID == h.number && e.Flags&book.DropCopy == 0
	}
	if strconv.FormatUint(e.OrderID, 10) != h.Order && idText(&e.ClientID) != h.Order && idText(&e.OrigID) != h.Order || e.OrderID == 0 && e.Kind != book.Rejected {
		return false
	}
	h.number = e.OrderID
	return true
}

// describeEvent writes an event in a line.
func describeEvent(m *book.Market, entry uint64, e *book.Event) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s  entry %d  command %d  %s", time.Unix(0, e.Time).UTC().Format("15:04:05.000000"), entry, e.Index, e.Kind)
	part := func(format string, value any) { fmt.Fprintf(&b, "  "+format, value) }
	if e.Session != 0 {
		part("session %d", e.Session)
	}
	if e.OutSeq != 0 {
		part("message %d", e.OutSeq)
	}
	if e.Kind == book.SystemEventOccurred || e.Kind == book.TradingStateChanged || e.Kind == book.SessionMessageSent {
		part("%c", e.Code)
	}
	in := book.InstrumentSpec{Tick: 1, Lot: 1}
	if e.Instrument != 0 {
		in = m.InstrumentEntry(e.Instrument).InstrumentSpec
		part("%s", in.Name)
	}
	price := func(ticks int64) string { return fixedpoint.Format(ticks*in.Tick, in.Decimals.Price(), 0) }
	quantity := func(lots int64) string { return fixedpoint.Format(lots*in.Lot, in.Decimals.Quantity(), 0) }
	if e.OrderID != 0 {
		part("order %d", e.OrderID)
	}
	if e.ClientID[0] > ' ' {
		part("%s", idText(&e.ClientID))
	}
	if e.Kind == book.QuoteAnswered && e.QuoteAnswer().OfSide {
		part("entry %s", idText(&e.OrigID))
	} else if e.Conditions&book.Quoted != 0 {
		part("%s", "quote")
	}
	switch {
	case e.Qty == 0, e.Kind == book.InstrumentListed, e.Kind == book.ReferenceChanged:
	case e.Kind == book.SessionMessageSent, e.Kind == book.Indicated, e.Kind == book.Uncrossed, e.Kind == book.CallTimed:
	case e.Kind == book.RecordDone:
		part("%d orders end", e.Qty)
	case e.Type == book.Budget:
		part("%s", fmt.Sprintf("%s %s for %s", e.Side, quantity(e.Qty), fixedpoint.Format(e.Price*in.Tick*in.Lot, in.Decimals.Value(), 0)))
	default:
		part("%s", fmt.Sprintf("%s %s@%s", e.Side, quantity(e.Qty), price(e.Price)))
	}
	switch e.Kind {
	case book.Filled, book.TradeCancelled:
		part("%s", fmt.Sprintf("trade %d: %s@%s, %s open", e.Match, quantity(e.LastQty), price(e.LastPrice), quantity(e.Leaves)))
		if e.Kind == book.Filled && e.Code == book.Correction {
			part("corrects trade %d", e.Amends().Match)
		} else if e.Kind == book.Filled && e.Code != 0 {
			part("%s", "auction")
		}
	case book.TradingStateChanged:
		if phase := e.TradingPhase(); phase != book.PhaseContinuous {
			part("%s", phase)
		}
	case book.Indicated, book.Uncrossed:
		i := e.Indication()
		part("%s", fmt.Sprintf("%s@%s, imbalance %s", quantity(i.Volume), price(i.Price), quantity(i.Surplus)))
	case book.CallTimed:
		t := e.CallTiming()
		part("%s", fmt.Sprintf("price band %s to %s, %d extensions", price(t.Low), price(t.High), t.Extensions))
	}
	if e.Reason != 0 && e.Kind != book.SessionMessageSent {
		part("%s", e.ReasonText(in.Decimals))
	}
	return b.String()
}

// idText is a client id as its client wrote it; that of OUCH is a number.
func idText(id *book.ClientID) string {
	if n := id.Number(); n != 0 {
		return strconv.FormatUint(uint64(n), 10)
	}
	if id[0] == 0 { // the rest may be no text
		return ""
	}
	return strings.TrimRight(string(id[:]), "\x00")
}
