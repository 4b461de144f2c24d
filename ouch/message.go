package ouch

import (
	"encoding/binary"
	"errors"
	"fmt"
)

// ErrMessage is wrapped by every error about bytes that are not a valid OUCH 5.0 message.
var ErrMessage = errors.New("not an OUCH message")

// Symbol, ClOrdID and Firm are text fields. They are left-aligned and padded with spaces.
type (
	Symbol  [8]byte
	ClOrdID [14]byte
	Firm    [4]byte
)

// MakeSymbol returns s padded with spaces. It truncates s if s is too long.
func MakeSymbol(s string) (v Symbol) {
	// Write all eight bytes in one store. Every order and report has a symbol, and the processor
	// stalls if it loads a word that was just stored byte by byte.
	word := uint64(0x2020202020202020)
	for i := min(len(s), len(v)) - 1; i >= 0; i-- {
		word = word<<8 | uint64(s[i])
	}
	binary.LittleEndian.PutUint64(v[:], word)
	return v
}

// MakeClOrdID returns s padded with spaces. It truncates s if s is too long.
func MakeClOrdID(s string) (v ClOrdID) {
	padded(v[:], s)
	return v
}

// MakeFirm returns s padded with spaces. It truncates s if s is too long.
func MakeFirm(s string) (v Firm) {
	padded(v[:], s)
	return v
}

func padded(dst []byte, s string) {
	for n := copy(dst, s); n < len(dst); n++ {
		dst[n] = ' '
	}
}

// Trim returns b without its trailing spaces and zero bytes.
func Trim(b []byte) []byte {
	for len(b) > 0 && (b[len(b)-1] == ' ' || b[len(b)-1] == 0) {
		b = b[:len(b)-1]
	}
	return b
}

func (s Symbol) String() string  { return string(Trim(s[:])) }
func (s ClOrdID) String() string { return string(Trim(s[:])) }
func (s Firm) String() string    { return string(Trim(s[:])) }

// Limits and special values of an order's fields. Prices are in units of 1/10,000 by default.
const (
	// MaxPrice is the highest limit price of an order: 199,999.9900.
	MaxPrice = 1_999_999_900
	// MarketPrice and LargePrice both mark an order as a market order.
	MarketPrice = 0x7FFFFFFF
	LargePrice  = 2_000_000_000
	// MaxQuantity is the largest quantity of an order, unless the instrument has its own decimals.
	MaxQuantity = 999_999
	// MaxExpireTime is the longest lifetime of an order with TIFTillTime, in seconds.
	MaxExpireTime = 86_399
)

// The values of one-letter fields.
const (
	SideBuy             = 'B'
	SideSell            = 'S'
	SideSellShort       = 'T'
	SideSellShortExempt = 'E'

	TIFDay       = '0'
	TIFImmediate = '3'
	TIFTillTime  = '6'

	DisplayVisible      = 'Y'
	DisplayHidden       = 'N'
	DisplayAttributable = 'A'

	CapacityAgency    = 'A'
	CapacityPrincipal = 'P'
	CapacityRiskless  = 'R'
	CapacityOther     = 'O'

	CrossNone    = 'N'
	CrossOpening = 'O'
	CrossClosing = 'C'
	CrossHalt    = 'H'

	// BrokenErroneous is the reason in every BrokenTrade report of this exchange.
	BrokenErroneous = 'E'

	StateLive = 'L'
	StateDead = 'D'

	// The self-trade prevention strategies in an AIQCanceled report.
	StrategyDecrement    = 'D'
	StrategyCancelOldest = 'O'

	DayStarts = 'S'
	DayEnds   = 'E'
)

// RejectReason is the reject code in a Rejected report.
type RejectReason uint16

// The reject codes that this exchange sends.
const (
	RejectClosed          RejectReason = 0x02
	RejectDisplay         RejectReason = 0x03
	RejectMaxFloor        RejectReason = 0x04
	RejectPegType         RejectReason = 0x05
	RejectCollar          RejectReason = 0x06
	RejectHalted          RejectReason = 0x07
	RejectSweep           RejectReason = 0x08
	RejectSide            RejectReason = 0x09
	RejectProcessing      RejectReason = 0x0A
	RejectNotAuthorized   RejectReason = 0x0C
	RejectMinQuantity     RejectReason = 0x0D
	RejectOther           RejectReason = 0x0F
	RejectPegging         RejectReason = 0x11
	RejectCrossed         RejectReason = 0x12
	RejectQuantity        RejectReason = 0x13
	RejectCross           RejectReason = 0x14
	RejectRouting         RejectReason = 0x16
	RejectSymbol          RejectReason = 0x17
	RejectRetail          RejectReason = 0x1A
	RejectPrice           RejectReason = 0x1D
	RejectMaxQuantity     RejectReason = 0x1E
	RejectMaxValue        RejectReason = 0x1F
	RejectExposure        RejectReason = 0x20
	RejectTooManyMessages RejectReason = 0x29
	// RejectProtection is specific to this exchange. It lasts until the account's freeze time is
	// over, or until an EnableEntry.
	RejectProtection RejectReason = 0x100
)

var rejectTexts = map[RejectReason]string{
	RejectClosed: "market is closed", RejectDisplay: "display not supported",
	RejectMaxFloor: "displayed quantity is invalid", RejectHalted: "instrument is halted",
	RejectSweep: "intermarket sweep not allowed", RejectSide: "unknown side",
	RejectProcessing: "capacity reached or auction in progress, try again later", RejectNotAuthorized: "order entry is disabled",
	RejectMinQuantity: "minimum quantity is invalid or not available", RejectOther: "not supported",
	RejectPegging: "pegging not supported", RejectCrossed: "post only, but would trade",
	RejectQuantity: "quantity is off the lot or out of range", RejectCross: "not accepted in this phase or cross",
	RejectRouting: "routing not supported", RejectSymbol: "unknown symbol",
	RejectPrice: "price is off the tick or out of range", RejectTooManyMessages: "too many messages in a second",
	RejectPegType: "unknown type of peg", RejectRetail: "retail orders are not supported",
	RejectCollar: "price is outside the collar", RejectMaxQuantity: "quantity is above the instrument's limit",
	RejectMaxValue: "value is above the instrument's limit", RejectExposure: "participant would exceed a limit or its funds",
	RejectProtection: "frozen by market maker protection",
}

func (r RejectReason) String() string {
	if text, known := rejectTexts[r]; known {
		return text
	}
	return fmt.Sprintf("reason 0x%02X", uint16(r))
}

// CancelReason is the reason in a Canceled report.
type CancelReason byte

// The cancel reasons that this exchange sends. docs/reference/generated/ouch-fields.md lists
// their causes.
const (
	CanceledByUser       CancelReason = 'U'
	CanceledImmediate    CancelReason = 'I'
	CanceledTimeout      CancelReason = 'T'
	CanceledBySupervisor CancelReason = 'S'
	CanceledSelfMatch    CancelReason = 'Q'
	CanceledBySystem     CancelReason = 'Z'
	CanceledHalted       CancelReason = 'H'
	CanceledCollar       CancelReason = 'K'
	CanceledClosed       CancelReason = 'E'
	// CanceledPostOnlyContra means that a post-only order would have traded with an order of the
	// other side.
	CanceledPostOnlyContra CancelReason = 'G'
	// CanceledProtection means that market maker protection has tripped, and has frozen the
	// account. It is specific to this exchange.
	CanceledProtection CancelReason = 'P'
)

// The liquidity flags that this exchange sends. An execution in an auction has the auction's Cross
// Type as its flag instead.
const (
	AddedLiquidity       = 'A'
	AddedHiddenLiquidity = 'J'
	RemovedLiquidity     = 'R'
	// CorrectedTrade marks the execution that replaces a cancelled trade. It does not lower the
	// order's open quantity.
	CorrectedTrade = 'G'
)

// fields reads a message's fields one after another. The caller must have checked the message's
// length.
type fields struct{ b []byte }

func (f *fields) letter() byte {
	v := f.b[0]
	f.b = f.b[1:]
	return v
}

func (f *fields) u16() uint16 {
	v := binary.BigEndian.Uint16(f.b)
	f.b = f.b[2:]
	return v
}

func (f *fields) u32() uint32 {
	v := binary.BigEndian.Uint32(f.b)
	f.b = f.b[4:]
	return v
}

func (f *fields) u64() uint64 {
	v := binary.BigEndian.Uint64(f.b)
	f.b = f.b[8:]
	return v
}

func (f *fields) text(dst []byte) { f.b = f.b[copy(dst, f.b):] }
