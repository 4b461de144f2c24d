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
	symbol, currency string
	decimals         book.Decimals
}

type unitTotals struct {
	trades                int64
	quantity, value, fees sum
}

func (t tradeTotals) add(of *trade) {
	key := symbolUnits{of.symbol, of.currency, of.decimals}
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
	u.fees.add(of.fees[book.Buy] + of.fees[book.Sell])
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
	return Totals{symbol, trades, json.Number(quantity.String()), amountText(value)}
}

func amountText(d decimal.Decimal) string {
	if d.Equal(d.Truncate(2)) {
		return d.StringFixed(2)
	}
	return d.String()
}

// CurrencyTotals are the exact sums of the trades in one quote currency, less those that are
// cancelled. An empty Currency is web.quote_currency, which the records have only with funds.
type CurrencyTotals struct {
	Currency string `json:"currency"`
	Trades   int64  `json:"trades"`
	Value    string `json:"value"`
	Fees     string `json:"fees"`
}

func (t tradeTotals) byCurrency() []CurrencyTotals {
	keys := map[string][]symbolUnits{}
	for key := range t {
		keys[key.currency] = append(keys[key.currency], key)
	}
	all := []CurrencyTotals{}
	for _, currency := range slices.Sorted(maps.Keys(keys)) {
		var fees decimal.Decimal
		for _, key := range keys[currency] {
			fees = fees.Add(t[key].fees.decimal(key.decimals.Fee()))
		}
		sums := t.of("", keys[currency])
		all = append(all, CurrencyTotals{currency, sums.Trades, sums.Value, amountText(fees)})
	}
	return all
}
