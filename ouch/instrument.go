package ouch

// InstrumentTable looks up the exchange's instruments.
type InstrumentTable interface {
	// Instrument finds an instrument by its feed symbol. An instrument gets a new Number when its
	// tick or lot size changes, and Instrument returns the newest version.
	Instrument(symbol Symbol) (Instrument, bool)
	// InstrumentByNumber finds an instrument by its number in the book. It must find every
	// instrument that an event can refer to.
	InstrumentByNumber(number uint16) (Instrument, bool)
}

// Instrument holds what the codec needs to know about an instrument.
type Instrument struct {
	Symbol Symbol
	// Number is the instrument's number in the book. Numbers start at 1.
	Number uint16
	// Tick and Lot are the tick size and the lot size, and are at least 1. By default, Tick is in
	// units of 1/10,000 and Lot is in shares. An instrument with its own decimals has other units.
	Tick, Lot int64
}

// DecimalsSource is an optional interface of an InstrumentTable. It is needed if instruments can
// have their own decimals for prices and quantities. MaxQuantity does not apply to orders in such
// instruments.
type DecimalsSource interface {
	// HasDecimals reports whether the instrument with this number has its own decimals. For the
	// number 0, it reports whether any instrument has.
	HasDecimals(number uint16) bool
}

// largestFloor is the largest MaxFloor that an order may have. The book has only three bytes for
// it, inside the order's client id. See book.Options.
const largestFloor = 1<<24 - 1

// tooLarge reports whether a quantity exceeds the limit for the instrument. A Replace names no
// instrument, so it is checked against the highest limit of any instrument. The book later applies
// the limit of the order's own instrument.
func (a *Acceptor) tooLarge(quantity uint64, in *Instrument) bool {
	if quantity <= MaxQuantity {
		return false
	}
	source, ok := a.dir.(DecimalsSource)
	return !ok || !source.HasDecimals(in.Number)
}
