package book

import (
	"math"

	"exchange/book/internal/clientid"
	"exchange/book/internal/levels"
	"exchange/book/internal/refdata"
)

// Limits are the capacities of a market. The market sizes its tables for them at the start, and
// rejects a request that exceeds a limit, with a Reason. All replicas must have the same Limits.
//
// Orders, ClientIDs and PriceNodes are an exception once the command SetBounds has made these
// limits part of the state (market_bounds.go). The three fields then only give the sizes of the
// tables, and a market whose tables are too small panics with ErrTables.
type Limits struct {
	// Orders is how many orders may be open at one time, in all instruments together, unless
	// SetBounds has set another limit. Further orders are rejected with BookFull. Each participant
	// has a share of this limit (order_quota.go). The market also remembers up to this many former
	// UserRefNums of replaced OUCH orders. A former UserRefNum beyond that limit identifies no
	// order.
	Orders int
	// ClientIDs is how many client order ids the market remembers for all sessions together, unless
	// SetBounds has set another limit. The count starts again each day, and when SealIDs moves the
	// ids to disk. An id takes 75 to 120 bytes with the outcome of its order. When the table is
	// full, new ids are rejected with ClientIDsFull, but cancels are still accepted. Each session
	// has a share of the table (session_id_quota.go). The maximum is 33 million.
	ClientIDs int
	// PriceNodes is how many nodes the price trees of all instruments may have together. A node
	// covers 64 neighbouring prices or 64 neighbouring nodes, and an isolated price level needs at
	// most 11 nodes. When the nodes are used up, new orders are rejected with BookFull, and a
	// trailing stop that cannot move to its new price is cancelled.
	PriceNodes int
	// Instruments, Participants and Sessions are the maximum numbers of each, at most 65,535. A
	// session that was removed or replaced, and its participant, still count for daysRetired
	// trading days.
	Instruments  int
	Participants int
	Sessions     int
	// Channels is how many OUCH sessions may ever use a channel other than 0. Each such session
	// takes 4 KB. If a further session uses another channel, its request is rejected with
	// ClientIDsFull.
	Channels int
	// MaxQty is the largest quantity of an order in lots. An order also cannot exceed MaxShares,
	// the largest quantity that the feed can carry.
	MaxQty int64
	// Earlier holds the lower values of Orders, ClientIDs and PriceNodes that apply under cluster
	// versions 1 and 2. Replicas with an old program may still run then, and all replicas must
	// reject the same orders. A value of 0 means that the usual limit applies.
	Earlier struct{ Orders, ClientIDs, PriceNodes int }
	// EarlierInstruments and EarlierParticipants are lower limits for the versions before
	// ReferenceVersion. A value of 0 means that the usual limit applies.
	EarlierInstruments, EarlierParticipants int
	// EndAtOnce is the size of a batch: how many orders one command cancels when many orders must
	// end, as in a mass cancel (order_sweep.go). 0 selects the default of 128. Orders that reach
	// their expiry time have separate limits (order_expiry.go).
	EndAtOnce int
}

const (
	// MaxShares is the largest quantity of an order in shares. The feed has 32 bits for a quantity.
	MaxShares = refdata.MaxShares
	// MaxFeedPrice is the highest price that the feed can carry, 200,000.0000, in units of
	// 1/10,000.
	MaxFeedPrice = refdata.MaxFeedPrice
	// MaxIcebergParts is the largest number of parts of an iceberg order. So the display size must
	// be at least the quantity divided by MaxIcebergParts. Each part trades as a fill with its own
	// events. Without this limit, one order could cause four billion fills on every replica.
	MaxIcebergParts = 1000
	// MaxSymbol is the longest symbol in bytes.
	MaxSymbol = 8
	// maxDetails limits how many distinct sets of optional order fields (details) the market keeps
	// in memory. Before cluster version 16, it limits the sets of a day. Each set takes up to a
	// kilobyte. Bounds.ClientIDs is a second limit on that number, and the only one under cluster
	// versions 1 and 2.
	maxDetails = 1 << 21
)

// This constant compiles only if the highest price times the largest quantity fits an int64. An
// order never fills more than its quantity, so the value of all its fills then fits too.
const _ uint64 = math.MaxInt64 - MaxFeedPrice*MaxShares

// DefaultLimits returns limits for a quarter of a million open orders, and for one and a half
// million client order ids a day. Such a market takes about 300 MB.
func DefaultLimits() Limits {
	return Limits{
		Orders: 1 << 18, ClientIDs: 3 << 19, PriceNodes: 1 << 16,
		Instruments: 4096, Participants: 1024, Sessions: 4096, Channels: 4096, MaxQty: MaxShares,
	}
}

// clamp replaces each invalid limit with the nearest valid value, or with its default. So the zero
// Limits give a very small market, and cause no panic.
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

// ids returns the size of a table of client order ids. The table has room for one day's ids, and
// for one more id per open order. That extra room is for the orders from the previous day, and for
// the former UserRefNums of OUCH orders.
func (l Limits) ids() int { return l.ClientIDs + l.Orders }
