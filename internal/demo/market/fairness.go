package market

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strconv"

	"exchange/book"
	"exchange/internal/config"
)

// exampleSeed is in a comment of the sample class, so every student can know it.
const exampleSeed = "a long random text"

// A backstop must be far more than the teams of a class can afford. Small lots and low prices make
// a fixed quantity cheap, so a backstop also has a minimum value in its quote currency.
const (
	backstopShares = 999_999
	backstopValue  = 20_000_000
	// backstopFundsFactor is how many times a backstop is worth the funds of all firms.
	backstopFundsFactor = 4
)

// sizeBackstop gives a generated flow its backstops, if the firms compete in a ranking. Price bands
// alone would let two firms empty the flow's book, and then trade at the edge of a band or move the
// band by an auction. The instrument's limits may make a backstop smaller than it should be.
func (f *File) sizeBackstop(flow *Flow) error {
	at := slices.IndexFunc(f.reference.Instruments, func(in config.Instrument) bool { return in.Symbol == flow.Symbol })
	if f.Demo.Ranking == "" || flow.File != "" || flow.instrument.Lot == 0 || at < 0 {
		return nil
	}
	in := flow.instrument
	limits, err := f.reference.Instruments[at].Book(in.Decimals)
	if err != nil {
		return err
	}
	price := float64(in.price) / math.Pow10(in.Decimals.Price())
	shares := max(backstopShares, max(backstopValue, backstopFundsFactor*f.sumOfFunds())/price)
	units := int64(min(math.Round(shares*math.Pow10(in.Decimals.Quantity())), book.MaxShares))
	units = max(units, in.Lot)
	if limits.MaxQty != 0 {
		units = min(units, limits.MaxQty)
	}
	if limits.MaxValue != 0 {
		// The flow's middle stays within a tenth of its first price. The backstop is behind it.
		highest := 1.2*float64(in.price) + 25*float64(in.Tick)
		value := float64(limits.MaxValue) * math.Pow10(in.Decimals.Value()-book.MoneyDecimals)
		units = int64(min(float64(units), value/highest))
	}
	flow.backstop = units / in.Lot * in.Lot
	return nil
}

// sumOfFunds adds up the amounts in the funds of all firms, whatever their currency. It is a rough
// measure of what the firms can afford together. The firms' tables must not be expanded yet.
func (f *File) sumOfFunds() (sum float64) {
	for _, firm := range f.Firms {
		count := *cmp.Or(firm.Count, new(1))
		for _, currency := range slices.Sorted(maps.Keys(firm.Funds)) {
			amount, _ := strconv.ParseFloat(Text(firm.Funds[currency]), 64) // Firm.check reports a wrong amount
			sum += float64(count) * amount
		}
	}
	return sum
}

// HasBackstops reports whether the flow keeps backstops in the book.
func (flow *Flow) HasBackstops() bool { return flow.backstop != 0 }

// Decimals returns the decimals of the flow's instrument.
func (flow *Flow) Decimals() book.Decimals { return flow.instrument.Decimals }

// ProductID returns the id of the flow's instrument on REST.
func (flow *Flow) ProductID() string { return flow.instrument.productID }
