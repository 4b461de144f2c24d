package play

import (
	"fmt"
	"maps"
	"math"
	"slices"

	"exchange/internal/fixedpoint"
	"exchange/internal/lab/orderflow"
	"exchange/ouch"
)

// fault returns why the instrument cannot express an order, or "" if it can. The text names no
// value of the order, because a Result counts rejects by their text.
func (in *Instrument) fault(s *step) string {
	switch {
	case s.op == orderflow.Market:
	case s.price == tooLarge || s.price > ouch.MaxPrice: // OUCH takes higher prices for a market order
		return fmt.Sprintf("the price is above %s, the highest price of %s", in.price(ouch.MaxPrice), in.Symbol)
	case s.price == tooFine || s.price > 0 && s.price%in.Tick != 0:
		return fmt.Sprintf("the price is not a multiple of %s, the tick of %s", in.price(in.Tick), in.Symbol)
	case s.price <= 0:
		return "the price is not above 0"
	}
	return in.quantityFault(s.qty)
}

func (in *Instrument) quantityFault(qty int64) string {
	switch {
	case qty == tooLarge || qty > math.MaxUint32:
		return fmt.Sprintf("the quantity is above %s, the largest order in %s", in.quantity(math.MaxUint32), in.Symbol)
	case qty == tooFine || qty > 0 && qty%in.Lot != 0:
		return fmt.Sprintf("the quantity is not a multiple of %s, the lot of %s", in.quantity(in.Lot), in.Symbol)
	case qty <= 0:
		return "the quantity is not above 0"
	}
	return ""
}

func (in *Instrument) price(units int64) string {
	return fixedpoint.Format(units, in.Decimals.Price(), 0)
}

func (in *Instrument) quantity(units int64) string {
	return fixedpoint.Format(units, in.Decimals.Quantity(), 0)
}

// marketReasons explains the market's rejects of orders that fit the tick and the lot.
var marketReasons = map[ouch.RejectReason]string{
	ouch.RejectClosed:          "the market or the instrument is closed",
	ouch.RejectHalted:          "the instrument is halted",
	ouch.RejectCollar:          "the price is outside the instrument's collar; set a reference price near the file's",
	ouch.RejectCross:           "the instrument is in a call phase, which takes no order that must trade at once",
	ouch.RejectMaxQuantity:     "the quantity is above the instrument's limit for one order",
	ouch.RejectMaxValue:        "the value is above the instrument's limit for one order",
	ouch.RejectExposure:        "the flow's participant would exceed one of its limits or its funds",
	ouch.RejectTooManyMessages: "the flow's account or participant has a rate limit; remove it, or play more slowly",
	ouch.RejectNotAuthorized:   "the flow's account is disabled, or its participant is blocked",
	ouch.RejectProcessing:      "the market has no room for more orders of the flow, or an auction is in progress",
	ouch.RejectSymbol:          "the market no longer lists the instrument",
	ouch.RejectQuantity:        "the quantity is above the market's largest order, which is 999,999 for shares",
	ouch.RejectOther:           "the order breaks another rule of the instrument, such as its minimum value",
}

func marketReason(r ouch.RejectReason) string {
	if text, known := marketReasons[r]; known {
		return text
	}
	return "the market refuses the order: " + r.String()
}

// LastingReasons returns the reasons of the rejects, in order. It leaves out halts and call phases
// once an order was accepted, because they are then a normal part of the trading day.
func (r *Result) LastingReasons() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(r.RejectedFor)), func(reason string) bool {
		passes := reason == marketReasons[ouch.RejectHalted] || reason == marketReasons[ouch.RejectCross]
		return passes && r.Accepted > 0
	})
}

// toleratedPercent is the difference between a replay and its file that needs no warning.
const toleratedPercent = 5

func differs(made, recorded uint64) bool {
	return float64(max(made, recorded)-min(made, recorded)) > float64(recorded)*toleratedPercent/100
}

// warnings says how far a replay is from its file, if that is far.
func (r *Result) warnings() []string {
	all := []string{}
	made := r.Trades - r.WithOthers
	if r.RecordedTrades > 0 &&
		(differs(uint64(made), uint64(r.RecordedTrades)) || differs(r.Volume-r.VolumeWithOthers, r.RecordedVolume)) {
		text := fmt.Sprintf("the replay differs from the file: the file has %d trades of %d lots, and its orders "+
			"made %d trades of %d lots with each other", r.RecordedTrades, r.RecordedVolume, made,
			r.Volume-r.VolumeWithOthers)
		if r.WithOthers > 0 {
			text += fmt.Sprintf("; %d more trades were with other traders", r.WithOthers)
		}
		if r.Rejected > 0 {
			text += fmt.Sprintf("; %d orders were rejected", r.Rejected)
		}
		if r.Unknown > 0 {
			text += fmt.Sprintf("; %d messages are about orders that the file has not added", r.Unknown)
		}
		all = append(all, text)
	}
	if r.Rejected*100 > (r.Accepted+r.Rejected)*toleratedPercent {
		all = append(all, fmt.Sprintf(
			"the book differs from the file's: %d of %d orders were rejected, mostly because %s",
			r.Rejected, r.Accepted+r.Rejected, r.commonestReason()))
	}
	return all
}

func (r *Result) commonestReason() (commonest string) {
	for reason, count := range r.RejectedFor {
		if most := r.RejectedFor[commonest]; count > most || count == most && reason < commonest {
			commonest = reason
		}
	}
	return commonest
}
