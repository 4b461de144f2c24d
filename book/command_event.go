package book

// EventKind is what happened.
type EventKind uint8

const (
	// InstrumentListed (feed R): Instrument, Price: tick size in 1/10,000, Qty: lot size, ClientID:
	// symbol. OrigID: the name, if that is another one. See also Event.Decimals and Event.Locate.
	InstrumentListed EventKind = 1 + iota
	// TradingStateChanged (feed H): Instrument, Code. Reason InstrumentRemoved: it is not listed
	// any more. Code is 'T', 'H' (halted or closed), 'Q' (call) or 'P' (volatility call): see
	// Event.TradingPhase and Event.Halted.
	TradingStateChanged
	// SystemEventOccurred (feed S): Code. With a ClientID it is the first message of the feed's
	// next session, of that id; Flags ResetNumbers: all sessions' numbers began at 1.
	SystemEventOccurred
	// ParticipantAdded and SessionAdded: ClientID: name. For the gateways' directories; no number.
	ParticipantAdded
	SessionAdded
	// Accepted (report New): the order was taken; it comes before its fills. Feed A if the whole of
	// it lies in the book at once, where others see it: then there is no Rested.
	Accepted
	// Rejected (report Rejected): the order was not taken. Reason.
	Rejected
	// Rested (feed A, unless it is hidden or all-or-none): Leaves of the order entered the book at
	// Price under Ref, behind other events of the command. No report, except to a web session.
	Rested
	// Filled (report Trade): LastQty at LastPrice, Match. The resting order's event comes first and
	// is also the feed's E, or P if the order was not shown; the incoming order's event follows at
	// once with the same Match and no feed number. In an auction Code is the cross type, the buy
	// comes first and has Resting, and each event is the feed's C if it takes shown shares off the
	// book. With Code Correction, OldRef is the match number of the corrected trade.
	Filled
	// Cancelled (report Canceled): nothing is left open. Reason says why. If it was asked for,
	// OrigID is the order's id and ClientID the request's (the order's again, if the request had
	// none); otherwise ClientID is the order's. Feed D if the order rested. Reason
	// SelfTradePrevented, by decrementing, and the session is of OUCH: LastQty at LastPrice would
	// have traded, Resting; also by CancelOldest, with Code 'O'.
	Cancelled
	// Reduced (report Replaced): lower quantity, priority kept. Feed X; LastQty: the quantity taken
	// off. Reason SelfTradePrevented: nobody asked; to OUCH LastPrice and Resting as in Cancelled.
	Reduced
	// Replaced (report Replaced): new price or quantity, priority lost. Ref is the new reference,
	// OldRef the old one. Feed U when the whole rest lies in the book again untraded; otherwise
	// feed D for OldRef, and fills and a Rested may follow.
	Replaced
	// CancelRejected (FIX 9): a Cancel, Replace or Reduce was refused. Reason; Code 'F' or 'G' is
	// what was refused. OrderID 0 if unknown.
	CancelRejected
	// SessionMessageSent: a session message with an outbound number. Code: FIX MsgType; the rest as
	// in the command.
	SessionMessageSent
	// SessionClosed: the connection Epoch of the session is over (no number). With Flags
	// ResetNumbers the stream of a session of OUCH has ended, and ClientID is the name of the next
	// one. With a Reason a session of OUCH was retired. Both have a LastOutbound.
	SessionClosed
	// CommandDropped: a command of an old connection or with a number that is not the expected one
	// changed nothing (no number). NextInbound is the expected number.
	CommandDropped
	// Triggered (report Triggered): the stop price was reached, the order comes in now: fills and a
	// Rested may follow. StopPrice.
	Triggered
	// Refreshed (feed A): the shown part of an iceberg was filled, the next one stands at the back
	// of its price under Ref. No report, except to OUCH.
	Refreshed
	// MassCancelled: the answer to a MassCancel, behind the orders' own events. Qty: how many
	// orders; Reason: why none could be. OrderID not 0: it is given again, and was first with the
	// command of that Index.
	MassCancelled
	// Told answers a Status with an order's present state; OrigID is the request's id. Without an
	// OrderID there is no such order: Reason says whether it is over (TooLateToCancel) or never
	// existed. Code is that of the Status. StatusOfAll has a StatusCount.
	Told
	// Operated: an operator's action is done. Qty: how many orders ended by it; the rest as in
	// Operate. No number.
	Operated
	// RecordDone and RecordRefused (with a Reason) answer a Record, behind its other events. Code
	// and InSeq as in RecordPart. ClientID: the record's first field, if that is a text. Qty: how
	// many orders end by it. No number.
	RecordDone
	RecordRefused
	// CarriedOver is a report from before a reset of the session's numbers, under a number of the
	// new sequence period (session_delivery.go). It tells nothing new. Original gives the report. Flags
	// PossResend: the client may have it already.
	CarriedOver
	// ReportsLost: Qty reports that the client may not have could not be carried over. It has a
	// number only in a session of FIX.
	ReportsLost
	// ReferenceChanged: an entry was added, changed or removed. Code: OfInstrument or the like.
	// ClientID: its name. Qty: its number. No number on the feed or in a session.
	ReferenceChanged
	// Indicated (feed I) has the Indication of an Instrument's call. Code: the cross type.
	Indicated
	// Uncrossed (feed Q) follows an auction's fills, with its Indication and a Match of its own.
	// Code: the cross type.
	Uncrossed
	// CallTimed (feed J) has the CallTiming of a volatility call that begins, or of an extension.
	CallTimed
	// TradeCancelled (report Trade Cancel): the trade Match, of LastQty at LastPrice, is void. Each
	// owner gets one. The first has Resting and is the feed's B. With Code Correction,
	// two Filled follow, and a session of FIX gets only those. See also Event.Amends.
	TradeCancelled
	// TradeLogged is an entry of the day's log of trades. Only WithTradeLog makes it.
	TradeLogged
	// Reprinted follows the cancel or correction of an auction's trade, twice. Feed B breaks the
	// auction's print Match. Feed Q has the Indication of what is left, under a new Match.
	Reprinted
	eventKinds
)

// Reason says why an order or request was refused or cancelled. On session messages it is FIX 373
// or 380 instead.
type Reason uint8

const (
	NoReason Reason = iota
	UnknownInstrument
	PriceOffTick
	PriceOutOfRange
	QuantityOutOfRange
	QuantityOffLot
	DuplicateClientID
	MarketClosed
	InstrumentHalted
	BookFull
	ClientIDsFull
	UnknownOrder
	TooLateToCancel
	UnsupportedOrder
	MissingPrice
	UserRequest
	ImmediateOrCancelRest
	NotFillable
	NoLiquidity
	SessionDisconnected
	DayEnded
	NotAuthorized
	WouldTrade
	MinimumNotMet
	SelfTradePrevented
	Expired
	ExpireTimePast
	StopPriceOutOfRange
	NoReferencePrice
	// BudgetNotMet: all of the quantity was there, for another sum than the budget allows.
	BudgetNotMet
	BudgetOutOfRange
	// BudgetInexact and BudgetNeedsFillOrKill are a gateway's: a sum that ticks x lots cannot say,
	// and one with an order that has no use for it.
	BudgetInexact
	BudgetNeedsFillOrKill
	// OrderDiffers: the order that the id leads to has another side, instrument or number than the
	// request says.
	OrderDiffers
	// ShareOfIDsFull: the session has used as many of the day's client ids as are left for all.
	ShareOfIDsFull
	// TooManyMassCancels: that many of the session are under way.
	TooManyMassCancels
	// ShareOfOrdersFull: the participant has its share of open orders (order_quota.go).
	ShareOfOrdersFull
	// ParticipantBlocked: an operator has blocked it. CancelledByExchange: an operator has
	// cancelled the order.
	ParticipantBlocked
	CancelledByExchange
	// ShareOfTrailingFull: the participant has its share of an instrument's trailing stops
	// (match_trailing.go).
	ShareOfTrailingFull
	// UnknownRecord: the rules in force have no such kind of Record, or no such field.
	UnknownRecord
	MalformedRecord
	// Why a Listing is refused.
	SymbolInvalid
	SymbolListed
	TickOutOfRange
	LotOutOfRange
	InstrumentsFull
	// Why orders end when reference data changes.
	InstrumentRemoved
	ParticipantRemoved
	SessionRemoved
	SessionMoved
	NoLongerFits
	// Why a change of reference data is refused.
	EntryExists
	NoSuchEntry
	NameInvalid
	NameTaken
	InstrumentNameInvalid
	SymbolTaken
	CurrencyInvalid
	DecimalsOutOfRange
	ReferencePriceOutOfRange
	FixedAtListing
	InstrumentNumbersUsed
	UnknownParticipant
	SettingsInvalid
	ParticipantsFull
	SessionsFull
	OperatorsFull
	NotesFull
	// Why a phase refuses a request, or ends an order.
	InstrumentClosed
	NotInCall
	OpeningCallOnly
	AuctionUnderWay
	CallBegan
	AuctionEnded
	// The limits: see Reason.IsLimit.
	OutsideCollar
	AboveMaxQty
	AboveMaxValue
	AboveMaxOpenOrders
	AboveMaxOpenValue
	AboveMaxDayValue
	AboveMaxPosition
	AboveMaxOrderRate
	// Why a calendar, limits or a TradeCancel are refused.
	CalendarInvalid
	CalendarInUse
	CalendarsFull
	UnknownCalendar
	LimitInvalid
	UnknownTrade
	TradeCancelledAlready
	TradeNotKept
	TradeOfOldRevision
	TradeCancelsFull
	APIKeysFull
	// Why funds refuse or end an order, or refuse a withdrawal.
	InsufficientFunds
	FundsNeedLimit
	// Why funds refuse a record.
	AmountInvalid
	TransferIDUsed
	OrdersWithoutFunds
	FundsLeft
	FundsGone
	TradeBeforeFunds
	CurrenciesFixed
	// Why an OnReopen order is refused.
	IntradayCallOnly
	// Why a command is dropped whose key or password no longer holds.
	CredentialsChanged
	// SetAsideByOperator: the replicas could not execute the request (operator_set_aside.go).
	SetAsideByOperator
	// TooManyFills: an order that must trade at once would meet more than MaxFillsAtOnce orders.
	TooManyFills
	// The participant has its share of an instrument's all-or-none orders, or of its price levels.
	ShareOfAllOrNoneFull
	ShareOfLevelsFull
	// Why an order is too small (Reason.IsLimit), and why a withdrawal or a fee is refused.
	BelowMinValue
	NotDeposited
	FeesInvalid
	GetsFees
	// NoAuction: the order was only for an auction that does not take place.
	NoAuction
	// InstrumentBusy: a TradeCancel meets a backlog in an instrument with trailing stops.
	InstrumentBusy
	// LogonOutdated: a later Logon of the session was accepted while this one waited.
	LogonOutdated
	// The participant has its share of the requests that wait for their turn, or of an instrument's
	// stops.
	ShareOfWaitingFull
	ShareOfStopsFull
	// ResetBeforeTurn: the session's numbers were reset while the request waited for its turn.
	ResetBeforeTurn
	// Why a TradeCancel is refused (trade_cancel_bounds.go).
	BeyondOrderLimit
	NotCovered
	// TransfersFull: the market has as many ids of transfers as it can keep.
	TransfersFull
	reasons
)

// Event is one consequence of a command: flat, fixed size, no pointers. An event with OutSeq is a
// message to its session, an event with FeedSeq is a message of the feed; one event can be both.
type Event struct {
	Kind EventKind
	// Feed is the ITCH message type that the event is on the feed, 0 if none.
	Feed   byte
	Side   Side
	Type   OrderType
	TIF    TimeInForce
	Code   byte
	Reason Reason
	// Resting tells that the order of a Filled was the resting one, or would have been.
	Resting    bool
	Instrument uint16
	// Session the message goes to, 0 if it goes to none.
	Session uint16
	// Seconds, RefTag, RefMsgType and NextIn carry different values in different kinds. Use the
	// methods in view_*.go, such as Details, Source and NextInbound.
	Seconds    uint16
	RefTag     uint16
	RefMsgType [2]byte
	Flags      uint8
	Conditions Conditions
	Epoch      uint32
	// OutSeq is the outbound number of the message in its session, from 1.
	OutSeq uint64
	// FeedSeq is the number of the message on the feed, from 1.
	FeedSeq uint64
	// Index numbers the command that caused the event: the count of commands applied, from 1.
	Index uint64
	// Time is the command's time, ns since the Unix epoch.
	Time int64
	// InSeq is the inbound sequence number that the command carried.
	NextIn, InSeq uint64
	// OrderID is the order's number, from 1, for ever the same. Ref is its reference on the feed,
	// new whenever priority is lost.
	OrderID, Ref, OldRef uint64
	// Match numbers the trade, from 1.
	Match uint64
	// Price is the order's limit in ticks (0 for market orders, of a Budget its sum in ticks x
	// lots), Qty its total in lots.
	Price, Qty int64
	// LastPrice in ticks and LastQty in lots are of this fill, or of the one that was prevented.
	LastPrice, LastQty int64
	// StopPrice in ticks is the order's, 0 if it has none.
	StopPrice int64
	// Shown is the quantity for the feed (A, U, X) in lots where it shows less than Leaves or
	// LastQty: an iceberg's. 0: there is no difference.
	Shown int64
	// Cum is what has been filled, Leaves what is open: both after this event. Cum + Leaves = Qty
	// while the order lives.
	Cum, Leaves int64
	// Notional is the sum of price (ticks) x quantity (lots) over all fills of the order, for the
	// average price: within MaxFeedPrice x MaxShares it fits.
	Notional int64
	// ClientID is the order's id (after a Replace: the new one); OrigID the id it had before, or
	// that was asked for.
	ClientID, OrigID ClientID
	// Fee is what the owner pays for a Filled, or gets back with a TradeCancelled, in the units of
	// Decimals.Fee. A rebate is negative. A TradeLogged has the seller's in SellFee.
	Fee, SellFee int64
	// New fields go here (command_added_fields.go).
}

// Rests reports whether an order came to lie in the book with the event, with Leaves open: behind
// its fills, or at once.
func (e *Event) Rests() bool { return e.Kind == Rested || e.Kind == Accepted && e.Feed != 0 }
