package fix

import "exchange/book"

// execTypeOf is ExecType (150). FIX.4.2 tells fills and states as OrdStatus does.
func execTypeOf(ev *book.Event, v *Version) byte {
	switch ev.Kind {
	case book.Accepted:
		return '0'
	case book.Filled, book.TradeCancelled:
		switch {
		case v.old:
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
		if ev.Reason != book.NoReason { // nobody asked
			return 'D'
		}
		return '5'
	case book.Told:
		if v.old {
			return orderStatus(ev, v)
		}
		return 'I'
	}
	return '8'
}

// orderStatus is OrdStatus (39) after the event. Of several that are true FIX wants the one that
// comes first here: filled, partially filled, replaced (FIX.4.2 only), new.
func orderStatus(ev *book.Event, v *Version) byte {
	switch ev.Kind {
	case book.Rejected, book.Cancelled:
		return execTypeOf(ev, v)
	case book.Reduced, book.Replaced, book.Triggered:
		asked := ev.Kind != book.Triggered && ev.Reason == book.NoReason
		if v.old && ev.Cum == 0 && (asked || ev.Flags&book.Amended != 0) {
			return '5'
		}
	case book.Told:
		return presentStatus(ev, v)
	case book.Filled, book.TradeCancelled:
		if ev.Leaves == 0 && amends(ev) && (ev.Cum == 0 || ev.Cum < ev.Qty) { // it had ended
			return '4'
		}
	}
	return openStatus(ev)
}

// presentStatus is OrdStatus (39) of the order that a status report or an OrderCancelReject is
// about.
func presentStatus(ev *book.Event, v *Version) byte {
	switch ended := ev.Ended(); {
	case ev.OrderID == 0:
		return '8'
	case ended != book.NoReason:
		return endedStatus(ended)
	case ev.Qty == 0 && ev.Instrument != 0: // all its trades are cancelled
		return '4'
	case v.old && ev.Flags&book.Amended != 0 && ev.Cum == 0:
		return '5'
	}
	return openStatus(ev)
}

// endedStatus is OrdStatus (39) of an order that ended without being filled, and ExecType (150) of
// that.
func endedStatus(why book.Reason) byte {
	if why == book.DayEnded || why == book.Expired {
		return 'C'
	}
	return '4'
}

// openStatus is OrdStatus (39) of an order that is open or filled.
func openStatus(ev *book.Event) byte {
	switch {
	case ev.Leaves == 0:
		return '2'
	case ev.Cum > 0:
		return '1'
	}
	return '0'
}
