package ouch

// InstrumentTable is what is traded.
type InstrumentTable interface {
	// Instrument finds an instrument by its feed symbol. It gives the newest number, since a new
	// tick or lot gives an instrument a new one.
	Instrument(symbol Symbol) (Instrument, bool)
	// InstrumentByNumber finds an instrument by its number in the book. It knows every instrument
	// that an event can name.
	InstrumentByNumber(number uint16) (Instrument, bool)
}

// Instrument is what the codec needs to know of an instrument.
type Instrument struct {
	Symbol Symbol
	// Number is the instrument's number in the book, from 1.
	Number uint16
	// Tick and Lot are at least 1, in the units of the instrument's prices and quantities: 1/10,000
	// and shares, unless it has other decimals.
	Tick, Lot int64
}

// DecimalsSource is what an InstrumentTable has besides if instruments may have other decimals than
// shares. Their orders are not bound by MaxQuantity.
type DecimalsSource interface {
	// HasDecimals tells whether the instrument with a number is one of those; for 0, whether any
	// is.
	HasDecimals(number uint16) bool
}

// largestFloor is the largest MaxFloor that an order's id can carry (book.Options).
const largestFloor = 1<<24 - 1

// tooLarge tells whether a quantity is beyond the instrument's bound. A Replace names no
// instrument: it gets the widest bound, and the book applies that of its order.
func (a *Acceptor) tooLarge(quantity uint64, in *Instrument) bool {
	if quantity <= MaxQuantity {
		return false
	}
	source, ok := a.dir.(DecimalsSource)
	return !ok || !source.HasDecimals(in.Number)
}
