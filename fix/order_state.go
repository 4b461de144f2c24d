package fix

import "exchange/book"

// execTypeOf returns the ExecType (150) of an event's report. In FIX.4.2, fills and status reports
// use the value of OrdStatus as their ExecType.
func execTypeOf(ev *book.Event, v *Version) byte {
	switch ev.Kind {
	case book.Accepted:
		return '0'
	case book.Filled, book.TradeCancelled:
		switch {
		case v.isFIX42:
			return orderStatus(ev, v)
		case ev.Kind == book.TradeCancelled:
			return 'H'
		case ev.Code == book.Correction:
			return 'G'
		}
		return 'F'
	case book.Cancelled:
		return endedStatus(ev.Reason)
	case book.Triggered:
		return v.triggered
	case book.Reduced, book.Replaced:
		if ev.Reason != book.NoReason { // the exchange changed the order without a request, so this is a restatement
			return 'D'
		}
		return '5'
	case book.Told:
		if v.isFIX42 {
			return orderStatus(ev, v)
		}
		return 'I'
	}
	return '8'
}

// orderStatus returns the order's OrdStatus (39) after the event. If several statuses apply, FIX
// requires the first one in this list: filled, partially filled, replaced (only in FIX.4.2), new.
func orderStatus(ev *book.Event, v *Version) byte {
	switch ev.Kind {
	case book.Rejected, book.Cancelled:
		return execTypeOf(ev, v)
	case book.Reduced, book.Replaced, book.Triggered:
		asked := ev.Kind != book.Triggered && ev.Reason == book.NoReason
		if v.isFIX42 && ev.Cum == 0 && (asked || ev.Flags&book.Amended != 0) {
			return '5'
		}
	case book.Told:
		return presentStatus(ev, v)
	case book.Filled, book.TradeCancelled:
		// A trade cancel or correction may concern an order that has ended without being completely
		// filled. Its status is Canceled, although it has no open quantity, like a filled order.
		if ev.Leaves == 0 && amends(ev) && (ev.Cum == 0 || ev.Cum < ev.Qty) {
			return '4'
		}
	}
	return openStatus(ev)
}

// presentStatus returns the OrdStatus (39) for a status report or an OrderCancelReject.
func presentStatus(ev *book.Event, v *Version) byte {
	switch ended := ev.Ended(); {
	case ev.OrderID == 0:
		return '8'
	case ended != book.NoReason:
		return endedStatus(ended)
	// all of the order's trades were cancelled, which has reduced its quantity to 0
	case ev.Qty == 0 && ev.Instrument != 0:
		return '4'
	case v.isFIX42 && ev.Flags&book.Amended != 0 && ev.Cum == 0:
		return '5'
	}
	return openStatus(ev)
}

// endedStatus returns the OrdStatus (39) of an order that has expired or was cancelled. The same
// value is the ExecType (150) of that report.
func endedStatus(why book.Reason) byte {
	if why == book.DayEnded || why == book.Expired {
		return 'C'
	}
	return '4'
}

// openStatus returns the OrdStatus (39) of an order that is open or filled.
func openStatus(ev *book.Event) byte {
	switch {
	case ev.Leaves == 0:
		return '2'
	case ev.Cum > 0:
		return '1'
	}
	return '0'
}
