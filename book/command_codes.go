package book

// The letters of Command.Code, Event.Code and Event.Feed that several files use. They are in the
// log and in stored events, so they never change.

// The points of a day, in their order: the Codes of SystemEvent, and the results of Market.Phase.
// They are ITCH's event codes.
const (
	StartOfMessages    = 'O'
	StartOfSystemHours = 'S'
	StartOfMarketHours = 'Q'
	EndOfMarketHours   = 'M'
	EndOfSystemHours   = 'E'
	EndOfMessages      = 'C'
)

// ITCH's trading states. Instrument.State and the Code of a TradingAction have one of the first
// two, and the Code of a TradingStateChanged has any of them.
const (
	StateTrading        = 'T'
	StateHalted         = 'H'
	StateCall           = 'Q'
	StateVolatilityCall = 'P'
)

// The Codes of the session messages that the market itself sends or reads. They are FIX's MsgTypes.
// MsgLogon and MsgLogout also accept and refuse a login of OUCH.
const (
	MsgLogon         = 'A'
	MsgTestRequest   = '1'
	MsgResendRequest = '2'
	MsgReject        = '3'
	MsgLogout        = '5'
)

// The Codes of a SessionMessage of OUCH, and of its answer.
const (
	OUCHQuery        = 'Q'
	OUCHMassCancel   = 'C'
	OUCHDisableEntry = 'D'
	OUCHEnableEntry  = 'E'
)

// The Codes of Status and Told.
const (
	StatusOfOrder = 'H'
	StatusOfAll   = 'A'
)

// The Codes of MassCancel and MassCancelled.
const (
	CancelOfSession     = 'S'
	CancelOfParticipant = 'P'
)

// The Codes of CancelRejected.
const (
	RefusedCancel  = 'F'
	RefusedReplace = 'G'
)

// cancelledOldest is the Code of a Cancelled by CancelOldest. It is OUCH's AIQ strategy.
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
