package itch

import (
	"bytes"

	"exchange/book"
)

// The message types. Types that serve only NASDAQ's own rules, such as those for circuit breakers
// (MWCB), IPOs and retail price improvement (RPII), are left out. Decode returns ErrUnknownType for
// them.
const (
	SystemEvent         = 'S'
	StockDirectory      = 'R'
	TradingAction       = 'H'
	RegSHO              = 'Y'
	ParticipantPosition = 'L'
	AddOrder            = 'A'
	AddOrderMPID        = 'F'
	OrderExecuted       = 'E'
	ExecutedWithPrice   = 'C'
	OrderCancel         = 'X' // a partial cancel: it takes shares off an order
	OrderDelete         = 'D'
	OrderReplace        = 'U'
	Trade               = 'P' // a trade of an order that was not displayed
	CrossTrade          = 'Q'
	BrokenTrade         = 'B'
	Imbalance           = 'I'
	AuctionCollar       = 'J'
)

// Lengths of the messages in bytes.
const (
	headerLen              = 11
	SystemEventLen         = 12
	StockDirectoryLen      = 39
	TradingActionLen       = 25
	RegSHOLen              = 20
	ParticipantPositionLen = 26
	AddOrderLen            = 36
	AddOrderMPIDLen        = 40
	OrderExecutedLen       = 31
	ExecutedWithPriceLen   = 36
	OrderCancelLen         = 23
	OrderDeleteLen         = 19
	OrderReplaceLen        = 35
	TradeLen               = 44
	CrossTradeLen          = 40
	BrokenTradeLen         = 19
	ImbalanceLen           = 50
	AuctionCollarLen       = 35
	// MaxLen is the length of the longest message.
	MaxLen = ImbalanceLen
)

// Len returns the length of a message of the given type, or 0 if the type is unknown.
func Len(messageType byte) int { return int(lengths[messageType]) }

var lengths = [256]uint8{
	SystemEvent: SystemEventLen, StockDirectory: StockDirectoryLen, TradingAction: TradingActionLen, RegSHO: RegSHOLen,
	ParticipantPosition: ParticipantPositionLen, AddOrder: AddOrderLen, AddOrderMPID: AddOrderMPIDLen,
	OrderExecuted: OrderExecutedLen, ExecutedWithPrice: ExecutedWithPriceLen, OrderCancel: OrderCancelLen,
	OrderDelete: OrderDeleteLen, OrderReplace: OrderReplaceLen, Trade: TradeLen, CrossTrade: CrossTradeLen,
	BrokenTrade: BrokenTradeLen, Imbalance: ImbalanceLen, AuctionCollar: AuctionCollarLen,
}

// Symbol is an instrument's symbol on the feed, padded with spaces on the right.
type Symbol [8]byte

// MakeSymbol returns name padded with spaces. A name of more than 8 bytes is truncated.
func MakeSymbol(name string) (s Symbol) {
	for n := copy(s[:], name); n < len(s); n++ {
		s[n] = ' '
	}
	return s
}

func (s Symbol) String() string { return string(bytes.TrimRight(s[:], " \x00")) }

// PriceUnit is the integer that stands for a price of 1.0000, unless the instrument has its own
// decimals. See Directory.Decimals.
const PriceUnit = 10000

// MaxPrice is the highest price that ITCH allows: 200,000.0000.
const MaxPrice = 200000 * PriceUnit

// Message is one struct for all types of ITCH messages. The comment on each field names the message
// types that use it, by their letters (see the constants above). Append ignores the fields that a
// type does not use, and Decode sets them to zero.
type Message struct {
	Type byte
	// Locate is the instrument's locate code, or 0 if the message is not about an instrument.
	Locate uint16
	// Tracking has the low 16 bits of the index of the command that caused the message.
	Tracking uint16
	// Timestamp is in nanoseconds since midnight UTC. It must fit into 48 bits.
	Timestamp uint64
	// Code is a one-letter code whose meaning depends on the message type:
	//
	//   - In a System Event, it is the event code: O, S, Q, M, E or C.
	//   - In a Trading Action, it is the trading state: H, P, Q or T.
	//   - In a Reg SHO message, it is the action: 0, 1 or 2.
	//   - In a Cross Trade or an Imbalance, it is the cross type: O, C, H or I.
	Code byte
	// Stock is the instrument's symbol, in the message types R, H, Y, L, A, F, P, Q, I and J.
	Stock Symbol
	// Ref is the order reference, in the message types A, F, E, C, X, D and P. In an Order Replace
	// (U), Ref is the old reference and NewRef is the new one.
	Ref, NewRef uint64
	// Side is the order's side (B or S) in the message types A, F and P. In an Imbalance (I), it is
	// the direction of the imbalance: B, S, N (none) or O (nothing would trade).
	Side byte
	// Shares is the displayed quantity in the message types A, F and U, the executed quantity in E,
	// C, P and Q, and the cancelled quantity in X. It must fit into 32 bits, except in Q.
	Shares uint64
	// Price is the price in the message types A, F, U, C, P and Q, by default in units of 1/10,000.
	Price uint32
	// Match is the trade's match number, in the message types E, C, P, Q and B.
	Match uint64
	// Printable is Y if an Order Executed With Price (C) counts towards the volume, and N
	// otherwise.
	Printable byte
	// MPID identifies a market participant, in the message types F and L.
	MPID [4]byte

	// Reason is the reason of a Trading Action (H), or spaces if there is none.
	Reason [4]byte

	// RoundLot is the lot size in shares, in a Stock Directory message (R). Directory holds that
	// message's other fields.
	RoundLot  uint32
	Directory Directory

	// Position holds the fields of a Market Participant Position message (L).
	Position Position

	// These fields belong to an Imbalance message (I). Paired is the paired shares, and Unpaired is
	// the imbalance shares. Far, Near and Reference are its prices, in the same units as Price.
	// Variation is its price variation indicator.
	Paired, Unpaired     uint64
	Far, Near, Reference uint32
	Variation            byte

	// These fields belong to an Auction Collar message (J), which also uses Reference. Upper and
	// Lower are the edges of the price band, in the same units as Price. Extensions counts how
	// often the call phase has been extended.
	Upper, Lower, Extensions uint32
}

// Directory holds the fields of a Stock Directory message, except for the symbol and the lot size.
type Directory struct {
	MarketCategory, FinancialStatus, RoundLotsOnly, Classification byte
	SubType                                                        [2]byte
	Authenticity, ShortSaleThreshold, IPO, LULDTier, ETP, Inverse  byte
	ETPLeverage                                                    uint32
}

// decimalsMark marks an ETPLeverage value that holds an instrument's decimals. ITCH has no field
// for decimals, and ETPLeverage is unused for an instrument that is not an exchange-traded product
// (ETP). So an instrument with its own decimals stores there:
//
//	decimalsMark + 100*(price decimals) + (quantity decimals)
//
// For example, 10205 means 2 decimals for prices and 5 for quantities. Negative decimals count back
// from 100, so 10897 means 8 and -3.
const decimalsMark = 10_000

// Decimals returns the decimals of the instrument's prices and quantities. It returns 0, the
// default decimals, if ETPLeverage does not hold valid decimals.
func (d *Directory) Decimals() book.Decimals {
	digits := int(d.ETPLeverage % decimalsMark)
	stored := book.MakeDecimals((digits/100+50)%100-50, (digits+50)%100-50)
	if d.ETP != 'N' || d.ETPLeverage/decimalsMark != 1 || !stored.Valid() {
		return 0
	}
	return stored
}

// SetDecimals stores the instrument's decimals in the field ETPLeverage, because ITCH has no field
// for them. For the default decimals it stores 0. The instrument must not be an exchange-traded
// product (ETP), which needs that field for its leverage.
func (d *Directory) SetDecimals(decimals book.Decimals) {
	d.ETPLeverage = 0
	if decimals.WithFee(0) != 0 {
		d.ETPLeverage = uint32(decimalsMark + 100*((decimals.Price()+100)%100) + (decimals.Quantity()+100)%100)
	}
}

// ReasonRemoved is the Reason of the Trading Action that announces an instrument's removal.
const ReasonRemoved = "D   "

// Position holds the one-letter fields of a Market Participant Position message.
type Position struct {
	// Primary is the primary market maker flag (Y or N), Mode is the market maker mode (N, P, S, R
	// or L), and State is the participant's state (A, E, W, S or D).
	Primary, Mode, State byte
}
