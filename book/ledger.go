package book

import (
	"exchange/book/internal/risk"
	"exchange/book/internal/state"
)

// ledger keeps the participants' accounts: their limits, their funds (ledger_funds.go), their fees
// (ledger_fees.go), and the transfers that were booked (ledger_transfers.go). It notes each change
// of a balance (ledger_rows.go). It knows no order book and no session. The market passes it
// participants' numbers and amounts (order_funds.go, order_fees.go, order_limits.go, trade.go).
type ledger struct {
	accounts []account // by participant
	// marketCurrency is that of instruments without a quote; empty: no participant has funds.
	marketCurrency string
	funded         int // participants that have funds; derived
	supplies       []Supply
	booked         bookedTransfers
	lasting        lastingIDs
	rows           newestRows
	coverRequired  bool
	// charges: an instrument has had fees. checksAll: cover has been required, or an instrument has
	// had a MinValue. Both stay set, and spare all other markets the work.
	charges, checksAll bool
	// atOnce is the newest purchase. It counts only within its command, so no snapshot has it.
	atOnce purchase
}

func newLedger(participants int) ledger { return ledger{accounts: make([]account, participants+1)} }

// ParticipantLimits are those of all of a participant's sessions together. A field that is 0 is not
// set. Values are in the units of MoneyDecimals.
type ParticipantLimits struct {
	MaxOpenOrders int64 `record:"max_open_orders"`
	MaxOpenValue  int64 `record:"max_open_value"`
	// MaxDayValue bounds the value of the day's buys and sells, with that of the open orders.
	MaxDayValue int64 `record:"max_day_value"`
	// MaxPosition bounds, in each instrument, the day's net position with the open orders of one
	// side. It is in whole shares or coins.
	MaxPosition int64 `record:"max_position"`
	// MaxOrdersPerSecond counts orders and replacements, also refused ones, by the log's seconds.
	MaxOrdersPerSecond int64 `record:"max_orders_per_second"`
}

// account has a participant's limits, and what counts against them. open and orders are derived.
type account struct {
	accountState
	wallet
	terms  AccountTerms
	open   risk.Sum
	orders int64
}

// accountState is in snapshots as it lies in memory.
type accountState struct {
	ParticipantLimits
	traded risk.Sum
	// passed is how many orders have passed in the second of that number.
	second, passed int64
}

func (a *account) limited() bool {
	return a.MaxOpenOrders|a.MaxOpenValue|a.MaxDayValue|a.MaxPosition|a.MaxOrdersPerSecond != 0
}

// countOpen counts an order of a value that becomes open (sign 1), or ceases to be (sign -1).
func (a *account) countOpen(value, sign int64) {
	a.orders += sign
	a.open.Add(sign * value)
}

// countTraded counts the value of a trade for both parties. That of a cancelled trade is negative.
func (l *ledger) countTraded(parties [2]uint16, value int64) {
	l.accounts[parties[Buy]].traded.Add(value)
	l.accounts[parties[Sell]].traded.Add(value)
}

func (l *ledger) newDay() {
	for i := range l.accounts {
		l.accounts[i].traded = risk.Sum{}
	}
}

// claim is the use that an order or a replacement would make of its participant's limits.
type claim struct {
	// value may be added to the day's value. moreValue and moreOrders are added to the open orders.
	// Values are in the units of MoneyDecimals.
	value, moreValue, moreOrders int64
	// position is how long a buyer or how short a seller would be if the side's open orders were
	// filled, in the units of decimals. raisesPosition: the order adds to it.
	position       int64
	raisesPosition bool
	decimals       Decimals
}

// limitReason returns the first limit that a claim would breach, and the value of that limit.
func (a *account) limitReason(c *claim) (why Reason, limit int64) {
	switch {
	case a.MaxOpenOrders != 0 && c.moreOrders > 0 && a.orders >= a.MaxOpenOrders:
		return AboveMaxOpenOrders, a.MaxOpenOrders
	case a.MaxOpenValue != 0 && c.moreValue > 0 && a.open.Plus(c.moreValue) > a.MaxOpenValue:
		return AboveMaxOpenValue, a.MaxOpenValue
	case a.MaxDayValue != 0 && a.traded.Plus(c.value) > a.MaxDayValue:
		return AboveMaxDayValue, a.MaxDayValue
	case a.MaxPosition != 0 && c.raisesPosition && c.position > risk.Shift(a.MaxPosition, c.decimals.Quantity()):
		return AboveMaxPosition, a.MaxPosition
	}
	return NoReason, 0
}

// countRate counts an order or a replacement, unless it is beyond the rate. The results are those
// of limitReason.
func (a *account) countRate(now int64) (why Reason, limit int64) {
	switch {
	case a.second != now/second:
		a.second, a.passed = now/second, 1
	case a.passed >= a.MaxOrdersPerSecond:
		return AboveMaxOrderRate, a.MaxOrdersPerSecond
	default:
		a.passed++
	}
	return NoReason, 0
}

// codeLimits writes or reads the ledger's part of the section "venue", which is also hashed.
func (l *ledger) codeLimits(c *state.Codec, participants int) {
	for number := 1; number <= participants; number++ {
		state.Value(c, &l.accounts[number].accountState)
	}
}
