package book

import "exchange/book/internal/risk"

// ParticipantLimits are those of all of a participant's sessions together. A field that is 0 is not
// set. Values are in the units of MoneyDecimals.
type ParticipantLimits struct {
	MaxOpenOrders int64 `record:"max_open_orders"`
	MaxOpenValue  int64 `record:"max_open_value"`
	// MaxDayValue bounds the value of the day's buys and sells, with that of the new order.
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
