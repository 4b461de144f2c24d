package export

import (
	"encoding/json"
	"maps"
	"math/big"
	"math/bits"
	"slices"

	"github.com/shopspring/decimal"

	"exchange/book"
)

// Totals are the exact sums of some trades, less those that are cancelled.
type Totals struct {
	Symbol   string      `json:"symbol,omitempty"` // empty: of all symbols
	Trades   int64       `json:"trades"`
	Quantity json.Number `json:"quantity"`
	Value    string      `json:"value"` // as the tables write an amount
}

// sum has 128 bits, because one trade can fill 63.
type sum struct {
	high int64
	low  uint64
}

func (s *sum) add(n int64) {
	var carry uint64
	s.low, carry = bits.Add64(s.low, uint64(n), 0)
	s.high += int64(carry) + n>>63
}

func (s sum) decimal(places int) decimal.Decimal {
	n := big.NewInt(s.high)
	return decimal.NewFromBigInt(n.Add(n.Lsh(n, 64), new(big.Int).SetUint64(s.low)), int32(-places))
}

// tradeTotals sums trades in their own units. A symbol that was listed anew may have two.
type tradeTotals map[symbolUnits]*unitTotals

type symbolUnits struct {
	symbol   string
	decimals book.Decimals
}

type unitTotals struct {
	trades          int64
	quantity, value sum
}

func (t tradeTotals) add(of *trade) {
	key := symbolUnits{of.symbol, of.decimals}
	u := t[key]
	if u == nil {
		u = new(unitTotals)
		t[key] = u
	}
	if of.kind == tradeCancel {
		u.trades--
	} else {
		u.trades++
	}
	u.quantity.add(of.quantity)
	u.value.add(of.value())
}

// sums gives the totals of all trades, and those of each symbol in their order.
func (t tradeTotals) sums() (all Totals, bySymbol []Totals) {
	keys := map[string][]symbolUnits{}
	for key := range t {
		keys[key.symbol] = append(keys[key.symbol], key)
	}
	bySymbol = []Totals{}
	for _, symbol := range slices.Sorted(maps.Keys(keys)) {
		bySymbol = append(bySymbol, t.of(symbol, keys[symbol]))
	}
	return t.of("", slices.Collect(maps.Keys(t))), bySymbol
}

func (t tradeTotals) of(symbol string, keys []symbolUnits) Totals {
	var trades int64
	var quantity, value decimal.Decimal
	for _, key := range keys {
		trades += t[key].trades
		quantity = quantity.Add(t[key].quantity.decimal(key.decimals.Quantity()))
		value = value.Add(t[key].value.decimal(key.decimals.Value()))
	}
	amount := value.String()
	if value.Equal(value.Truncate(2)) {
		amount = value.StringFixed(2)
	}
	return Totals{symbol, trades, json.Number(quantity.String()), amount}
}
