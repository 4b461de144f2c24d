package reference

import (
	"slices"

	"exchange/book"
	"exchange/internal/config"
	"exchange/internal/listing"
)

// To give a reference price is an action: the price holds until the next trade. An instrument's
// setting reference_price only remembers the price that was given last.
//
//   - A command or a row of a CSV file gives its price, even if the setting has that value.
//   - A file for apply describes a state, and may be applied again at any time. So it gives only a
//     price that differs from the setting. A file without a price leaves the setting as it is.

// PriceKey is the key of an instrument's reference price.
const PriceKey = "reference_price"

// priceState has what the market has made of an instrument's setting.
type priceState struct {
	// inEffect is the reference price in the instrument's price units, or 0 if there is none.
	inEffect int64
	// untouched is true if giving the setting's price again would change nothing.
	untouched bool
	// complete is book.InstrumentEntry.Complete.
	complete bool
}

// PriceInEffect returns an instrument's reference price, or an empty text if it has none.
func (s *State) PriceInEffect(symbol string) string {
	e, price := s.Entry(Key{Instrument, symbol}), s.prices[symbol].inEffect
	if e == nil || price == 0 {
		return ""
	}
	return e.terms.Price(price)
}

// GivePrices completes the changes, so that the prices that were given for the symbols take effect.
// So does each price that the changes alter. The changes that only repeat a price come last.
func (s *State) GivePrices(changes []Change, symbols ...string) []Change {
	acts := map[string]bool{}
	for _, symbol := range symbols {
		acts[symbol] = !s.prices[symbol].untouched
	}
	give := func(c *Change) {
		c.price = &givenPrice{replaces: s.PriceInEffect(c.Name),
			repeats: c.keepsPrice() || !s.prices[c.Name].complete}
	}
	for i := range changes {
		c := &changes[i]
		if c.Kind != Instrument {
			continue
		}
		hasPrice := c.Action() == "change" && c.To.Settings[PriceKey] != ""
		if hasPrice && (acts[c.Name] || !c.keepsPrice()) {
			give(c)
		}
		delete(acts, c.Name)
	}
	for _, symbol := range symbols {
		if e := s.Entry(Key{Instrument, symbol}); acts[symbol] && e != nil && e.Settings[PriceKey] != "" {
			c := Change{Key: e.Key, From: e, To: e}
			give(&c)
			changes = append(changes, c)
		}
	}
	return changes
}

// keepsPrice reports whether an instrument's setting keeps its value. The text may still differ,
// because it has the decimals of the tick. An entry that could not be resolved has only the text.
func (c *Change) keepsPrice() bool {
	return c.From.terms.ReferencePrice == c.To.terms.ReferencePrice ||
		c.From.Settings[PriceKey] == c.To.Settings[PriceKey]
}

// givenPrice is the part of a Change that gives a listed instrument a reference price.
type givenPrice struct {
	// replaces is the price in effect before the change.
	replaces string
	// repeats is true if the book would not see a new price in the change's record.
	repeats bool
}

// OnlyRepeatsPrice reports whether the change alters no setting. Unlike other changes, it is
// planned again after it was made, as soon as the instrument has traded.
func (c *Change) OnlyRepeatsPrice() bool { return c.price != nil && equal(c.From, c.To) }

// priceRemoval returns the record that must precede a repeated price, because the book acts only on
// a price that differs from the setting. It returns nil if the change needs none.
func (c *Change) priceRemoval() book.Record {
	if c.price == nil || !c.price.repeats {
		return nil
	}
	r := c.Record().(book.InstrumentChange)
	r.ReferencePrice = 0
	return r
}

// resolveInFile is resolve for an entry of a whole file. An instrument without a price keeps the
// one that was given last, unless that price does not fit the file's other settings.
func (s *State) resolveInFile(listed *listing.Set, e *Entry) (*Entry, error) {
	written, isInstrument := e.value.(config.Instrument)
	if have := s.Entry(e.Key); isInstrument && have != nil && written.ReferencePrice == "" {
		written.ReferencePrice = have.Settings[PriceKey]
		if kept, err := resolve(listed, newEntry(written)); err == nil {
			return kept, nil
		}
	}
	return resolve(listed, e)
}

// PricesNotGiven lists the instruments for which a file has the price that was given last, while
// trades have moved the price in effect. The argument changes has the file's differences.
func (s *State) PricesNotGiven(file *Data, changes []Change) []string {
	given := map[Key]bool{}
	for _, c := range changes {
		given[c.Key] = c.price != nil || c.From == nil
	}
	return Names(slices.DeleteFunc(slices.Clone(file.entries[Instrument]), func(e *Entry) bool {
		return e.Settings[PriceKey] == "" || given[e.Key] || s.prices[e.Name].untouched ||
			s.PriceInEffect(e.Name) == s.Entry(e.Key).Settings[PriceKey]
	}))
}
