package fix

import (
	"cmp"

	"exchange/book"
	"exchange/internal/fixedpoint"
)

// InstrumentTable is what is traded. What a number means never changes: a new tick or lot gives
// the instrument a new number.
type InstrumentTable interface {
	// Instrument finds an instrument by its symbol, which is not kept. It gives the newest number.
	Instrument(symbol []byte) (Instrument, bool)
	// InstrumentByNumber finds an instrument by its number in the book. It knows every instrument
	// that an event can name.
	InstrumentByNumber(number uint16) (Instrument, bool)
}

// Listings is what an InstrumentTable has besides if instruments change while clients are
// connected, or have currencies and feed symbols of their own.
type Listings interface {
	// ListingRevision changes after an instrument was listed, changed or removed.
	ListingRevision() uint64
	// Listing gives the other names of the instrument with a number.
	Listing(number uint16) Listing
}

// Listing is what orders seldom need of an instrument.
type Listing struct {
	// FeedSymbol is its name on ITCH and OUCH; empty: its Symbol.
	FeedSymbol string
	// Base is what is traded, if that is a currency or a coin. Quote is the currency of prices;
	// empty: the market's.
	Base, Quote string
	// ReferencePrice is a usual price, in units of the price; 0: none.
	ReferencePrice int64

	// bare: it was listed with a short symbol, the decimals of shares and no currencies. Orders for
	// such a pair have always been accepted with the market's currency, and clients rely on that.
	bare bool
}

// ListingOf returns the Listing of an instrument of the book. Base and Quote are as it was listed.
func ListingOf(in book.InstrumentSpec) Listing {
	l := Listing{Base: in.Base, Quote: in.Quote, ReferencePrice: in.ReferencePrice}
	if in.Symbol != in.Name {
		l.FeedSymbol = in.Symbol
	}
	l.bare = in.Decimals.WithFee(0) == 0 && l.FeedSymbol == "" && in.Base == "" && in.Quote == ""
	return l
}

// Instrument is what the codec needs to know of an instrument.
type Instrument struct {
	Symbol string
	// Number is the instrument's number in the book, from 1.
	Number uint16
	// Tick is the tick size in units of the price, at least 1.
	Tick int64
	// Lot is the lot size in units of the quantity, at least 1.
	Lot int64
	// Decimals gives those units; by default they are 1/10,000 and shares.
	Decimals book.Decimals
	// Removed: the instrument is no longer listed. Its orders go to the book, which says so.
	Removed bool
}

// appendPrice appends a price in ticks with the decimals of the tick.
func (i *Instrument) appendPrice(dst []byte, ticks int64) []byte {
	return i.appendPriceUnits(dst, ticks*i.Tick)
}

// appendPriceUnits appends a price in units, with more decimals if it is off the tick.
func (i *Instrument) appendPriceUnits(dst []byte, units int64) []byte {
	return fixedpoint.Append(dst, units, i.Decimals.Price(), i.tickDecimals())
}

func (i *Instrument) tickDecimals() int { return fixedpoint.Needed(i.Tick, i.Decimals.Price()) }

// appendQuantity appends a quantity in lots, without zeros at the end of a fraction.
func (i *Instrument) appendQuantity(dst []byte, lots int64) []byte {
	if places := i.Decimals.Quantity(); places != 0 {
		return fixedpoint.Append(dst, lots*i.Lot, places, 0)
	}
	return appendUint(dst, uint64(lots*i.Lot))
}

func (e *encoder) price(tag int, in *Instrument, ticks int64) {
	e.end(in.appendPrice(e.tag(tag), ticks))
}

func (e *encoder) quantity(tag int, in *Instrument, lots int64) {
	e.end(in.appendQuantity(e.tag(tag), lots))
}

// listed finds an instrument that has not been removed.
func (a *Acceptor) listed(symbol []byte) (Instrument, bool) {
	if in, known := a.dir.Instrument(symbol); known && !in.Removed {
		return in, true
	}
	return Instrument{}, false
}

// present gives the instrument that had a number, as it is now.
func (a *Acceptor) present(number uint16) Instrument {
	was, _ := a.dir.InstrumentByNumber(number)
	now, _ := a.dir.Instrument([]byte(was.Symbol))
	return now
}

func (a *Acceptor) listingRevision() uint64 {
	if a.listings == nil {
		return 0
	}
	return a.listings.ListingRevision()
}

// listingOf gives an instrument's other names, with the market's currency where it has no other.
func listingOf(table InstrumentTable, number uint16) (l Listing) {
	if listings, ok := table.(Listings); ok {
		l = listings.Listing(number)
	}
	l.Quote = cmp.Or(l.Quote, currencyOf(table))
	return l
}

// describes tells whether a Currency (15) or SecurityType (167) is true of an instrument.
func (a *Acceptor) describes(in *Instrument, tag int, value []byte) bool {
	l := listingOf(a.dir, in.Number)
	if tag == tagSecurityType {
		return string(value) == "CS" || string(value) == "NONE" ||
			l.Base != "" && (string(value) == "FOR" || string(value) == "FXSPOT")
	}
	return string(value) == l.Quote || l.bare && string(value) == currencyOf(a.dir) ||
		l.Base != "" && string(value) == l.Base // currency traders name the base
}
