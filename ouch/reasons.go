package ouch

import "exchange/book"

// rejectReason returns the OUCH reject code for a Rejected event. If the acceptor itself found the
// request invalid, the event already has the code. Otherwise rejectReason translates the event's
// book.Reason.
func rejectReason(e *book.Event) RejectReason {
	if e.RejectCode() != 0 {
		return RejectReason(e.RejectCode())
	}
	switch e.Reason {
	case book.UnknownInstrument, book.InstrumentRemoved:
		return RejectSymbol
	case book.PriceOffTick, book.PriceOutOfRange, book.MissingPrice:
		return RejectPrice
	case book.QuantityOutOfRange, book.QuantityOffLot:
		return RejectQuantity
	case book.MarketClosed, book.InstrumentClosed:
		return RejectClosed
	case book.NotInCall, book.OpeningCallOnly, book.IntradayCallOnly:
		return RejectCross
	case book.UnsupportedOrder:
		if cross(e.TIF) != CrossNone {
			return RejectCross
		}
	case book.OutsideCollar:
		return RejectCollar
	case book.AboveMaxQty:
		return RejectMaxQuantity
	case book.AboveMaxValue:
		return RejectMaxValue
	case book.AboveMaxOpenOrders, book.AboveMaxOpenValue, book.AboveMaxDayValue, book.AboveMaxPosition,
		book.InsufficientFunds, book.FundsNeedLimit, book.NoDeposit:
		return RejectExposure
	case book.AboveMaxOrderRate:
		return RejectTooManyMessages
	case book.ProtectionTripped:
		return RejectProtection
	case book.InstrumentHalted:
		return RejectHalted
	case book.BookFull, book.ClientIDsFull, book.ShareOfIDsFull, book.ShareOfOrdersFull, book.TooManyMassCancels,
		book.AuctionUnderWay, book.DisksFull:
		return RejectProcessing
	case book.NotAuthorized, book.ParticipantBlocked, book.CredentialsChanged:
		return RejectNotAuthorized
	case book.WouldTrade:
		return RejectCrossed
	case book.MinimumNotMet:
		return RejectMinQuantity
	}
	return RejectOther
}

// cancelReason returns the OUCH code for the reason why an order was cancelled or reduced.
func cancelReason(r book.Reason) CancelReason {
	switch r {
	case book.NoReason, book.UserRequest:
		return CanceledByUser
	case book.ImmediateOrCancelRest, book.NotFillable, book.MinimumNotMet, book.NoLiquidity, book.BudgetNotMet,
		book.AuctionEnded, book.NoAuction, book.TooManyFills:
		return CanceledImmediate
	case book.OutsideCollar:
		return CanceledCollar
	case book.Expired, book.ExpireTimePast:
		return CanceledTimeout
	case book.NotAuthorized, book.CancelledByExchange, book.InstrumentRemoved, book.ParticipantRemoved,
		book.SessionRemoved, book.SessionMoved, book.NoLongerFits, book.NoDeposit:
		return CanceledBySupervisor
	case book.SelfTradePrevented:
		return CanceledSelfMatch
	case book.InstrumentHalted, book.CallBegan:
		return CanceledHalted
	case book.DayEnded, book.MarketClosed, book.InstrumentClosed:
		return CanceledClosed
	case book.WouldTrade:
		return CanceledPostOnlyContra
	case book.ProtectionTripped:
		return CanceledProtection
	}
	return CanceledBySystem
}
