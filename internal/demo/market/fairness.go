package market

import (
	"math"
	"slices"

	"exchange/book"
	"exchange/internal/config"
)

// exampleSeed is in a comment of the sample class, so every student can know it.
const exampleSeed = "a long random text"

// backstopLots is far more than the teams of a class can afford.
const backstopLots = 999_999

// sizeBackstop gives a generated flow its backstops, if the firms compete in a ranking. Price bands
// alone would let two firms empty the flow's book, and then trade at the edge of a band or move the
// band by an auction. A backstop is as large as the instrument's limits allow.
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
	units := int64(backstopLots)
	if in.Decimals.WithFee(0) != 0 {
		units = book.MaxShares
	}
	if limits.MaxQty != 0 {
		units = min(units, limits.MaxQty)
	}
	if limits.MaxValue != 0 {
		// The flow's middle stays within a tenth of its first price. The backstop is behind it.
		highest := 1.2*float64(in.price) + 25*float64(in.Tick)
		value := float64(limits.MaxValue) * math.Pow10(in.Decimals.Value()-book.MoneyDecimals)
		units = int64(min(float64(units), value/highest))
	}
	flow.backstop = min(units/in.Lot, backstopLots) * in.Lot
	return nil
}

// HasBackstops reports whether the flow keeps backstops in the book.
func (flow *Flow) HasBackstops() bool { return flow.backstop != 0 }

// Decimals returns the decimals of the flow's instrument.
func (flow *Flow) Decimals() book.Decimals { return flow.instrument.Decimals }
