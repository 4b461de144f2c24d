package book

import (
	"math"

	"exchange/book/internal/clientid"
	"exchange/book/internal/levels"
	"exchange/book/internal/refdata"
)

// Limits are the bounds of a market. All tables are made for them at start, and what does not fit
// is refused with a Reason, never grown for. Every replica of a market must have the same, but
// for those that a SetBounds has made part of the state (market_bounds.go).
type Limits struct {
	// Orders is how many orders may rest at one time, all instruments together; beyond it:
	// BookFull. A participant has a share of them (order_quota.go). As many numbers that OUCH
	// orders had before a replacement are remembered too; later ones lead to no order.
	Orders int
	// ClientIDs is how many client order ids are remembered in one day or until SealIDs, all
	// sessions together, with what became of their orders, in 75 to 120 bytes each; beyond it:
	// ClientIDsFull, but cancels are taken. Of that each session has a share (session_id_quota.go). At most
	// 33 million.
	ClientIDs int
	// PriceNodes is how many nodes (64 neighbouring prices, or 64 neighbouring nodes) the ladders
	// of all instruments may have together; beyond it: BookFull, and a trailing stop that finds no
	// place is cancelled. A level far from all others costs at most 11 of them.
	PriceNodes int
	// Instruments, Participants and Sessions are how many of each there may be, at most 65,535. A
	// retired session counts for daysRetired days, and so does its participant.
	Instruments  int
	Participants int
	Sessions     int
	// Channels is how many sessions of OUCH may use channels besides 0, ever; what the others ask
	// for in one is Rejected: ClientIDsFull. Each takes 4 KB.
	Channels int
	// MaxQty is the largest quantity of an order in lots; what the feed can carry (MaxShares)
	// bounds it too.
	MaxQty int64
	// Earlier are lower Orders, ClientIDs and PriceNodes that hold under versions 1 and 2: those
	// of a program that knows no more. 0: the same.
	Earlier struct{ Orders, ClientIDs, PriceNodes int }
	// EarlierInstruments and EarlierParticipants are lower limits that hold before
	// ReferenceBehaviour. 0: the same.
	EarlierInstruments, EarlierParticipants int
	// EndAtOnce is how many orders one command ends where many are meant (order_sweep.go); 0:
	// 128.
	EndAtOnce int
}

const (
	// MaxShares is the largest quantity of an order in shares: the feed carries 32 bits.
	MaxShares = refdata.MaxShares
	// MaxFeedPrice is the highest price in 1/10,000: the feed's 200,000.0000.
	MaxFeedPrice = refdata.MaxFeedPrice
	// MaxIcebergParts is into how many parts an iceberg may be divided: its display is at least
	// this fraction of its quantity. Each part that trades is a fill of its own, with its events,
	// so without it one order could ask every replica for four thousand million of them.
	MaxIcebergParts = 1000
	// MaxSymbol is the longest symbol in bytes.
	MaxSymbol = 8
	// maxDetails is how many different details orders may have in a day: each takes up to a
	// kilobyte.
	maxDetails = 1 << 21
)

// The sum of price times quantity over the fills of one order fits an int64, since an order never
// fills more than its quantity.
const _ uint64 = math.MaxInt64 - MaxFeedPrice*MaxShares

// DefaultLimits hold a quarter of a million resting orders and one and a half million client ids a
// day in about 300 MB.
func DefaultLimits() Limits {
	return Limits{
		Orders: 1 << 18, ClientIDs: 3 << 19, PriceNodes: 1 << 16,
		Instruments: 4096, Participants: 1024, Sessions: 4096, Channels: 4096, MaxQty: MaxShares,
	}
}

// clamp brings limits that make no sense to the nearest that do, so that the zero Limits are a very
// small market and not a panic.
func (l Limits) clamp() Limits {
	l.Orders = min(max(l.Orders, 1), clientid.MostIDs/2)
	l.ClientIDs = min(max(l.ClientIDs, 1), clientid.MostIDs/2)
	l.PriceNodes = min(max(l.PriceNodes, 2*levels.LadderHeight), 1<<30)
	l.Instruments = min(max(l.Instruments, 1), math.MaxUint16)
	l.Participants = min(max(l.Participants, 1), math.MaxUint16)
	l.Sessions = min(max(l.Sessions, 1), math.MaxUint16)
	l.Channels = min(max(l.Channels, 1), l.Sessions)
	if l.EndAtOnce <= 0 {
		l.EndAtOnce = pieceSteps / endSteps
	}
	if l.MaxQty <= 0 || l.MaxQty > MaxShares {
		l.MaxQty = MaxShares
	}
	return l
}

// ids returns the size of a table of ids: those of a day, and as many more as there may be orders,
// for the orders that lived on from the day before and for numbers.
func (l Limits) ids() int { return l.ClientIDs + l.Orders }
