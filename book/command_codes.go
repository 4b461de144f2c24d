package book

// This file names the values of Command.Code, Event.Code and Event.Feed that several files use. The
// log and the stored events contain these values, so they must never change.

// These are ITCH's system event codes, in the order in which they occur in a day. They are the
// Codes of SystemEvent. Market.Phase returns one of them, or 0 in a new market.
const (
	StartOfMessages    = 'O'
	StartOfSystemHours = 'S'
	StartOfMarketHours = 'Q'
	EndOfMarketHours   = 'M'
	EndOfSystemHours   = 'E'
	EndOfMessages      = 'C'
)

// These are ITCH's trading states. Instrument.State and the Code of a TradingAction are
// StateTrading or StateHalted. The Code of a TradingStateChanged may be any of the four.
const (
	StateTrading        = 'T'
	StateHalted         = 'H'
	StateCall           = 'Q'
	StateVolatilityCall = 'P'
)

// These are the Codes of the session messages that the market itself sends or reads. They are FIX
// MsgTypes. In an OUCH session, MsgLogon accepts a login and MsgLogout refuses it.
const (
	MsgLogon         = 'A'
	MsgTestRequest   = '1'
	MsgResendRequest = '2'
	MsgReject        = '3'
	MsgLogout        = '5'
)

// These are the Codes of a SessionMessage in an OUCH session. The answer has the same Code.
const (
	OUCHQuery        = 'Q'
	OUCHMassCancel   = 'C'
	OUCHDisableEntry = 'D'
	OUCHEnableEntry  = 'E'
)

// These are the Codes of a Status command and of its answer, which is an event of the kind Told.
const (
	StatusOfOrder = 'H'
	StatusOfAll   = 'A'
)

// These Codes of MassCancel and MassCancelled say whose orders are cancelled.
const (
	CancelOfSession     = 'S'
	CancelOfParticipant = 'P'
)

// These are the Codes of a MassQuote and of its answers. CancelQuotes deletes both sides in the
// instrument of each entry. CancelAllQuotes has no entries.
const (
	SetQuotes       = 'Q'
	CancelQuotes    = 'C'
	CancelAllQuotes = 'A'
)

// MoreQuotes is the Code of a QuoteEntry that continues the entries of the previous one.
const MoreQuotes = 'M'

// These Codes of CancelRejected say which kind of request was refused.
const (
	RefusedCancel  = 'F'
	RefusedReplace = 'G'
)

// cancelledOldest is the Code of a Cancelled event if self-trade prevention has cancelled the
// resting order in the mode CancelOldest, and the session gets such reports. OUCH's AIQ Canceled
// message uses the same letter for that mode.
const cancelledOldest = 'O'

// The values of Event.Feed, which are ITCH's message types.
const (
	feedSystemEvent     = 'S'
	feedDirectory       = 'R'
	feedTradingAction   = 'H'
	feedAdd             = 'A'
	feedExecuted        = 'E'
	feedExecutedAtPrice = 'C'
	feedReduce          = 'X'
	feedDelete          = 'D'
	feedReplace         = 'U'
	feedTrade           = 'P'
	feedCross           = 'Q'
	feedBrokenTrade     = 'B'
	feedImbalance       = 'I'
	feedAuctionCollar   = 'J'
)
