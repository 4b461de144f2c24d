package reference

import (
	"slices"

	"exchange/book"
	"exchange/internal/listing"
)

// A new instrument must not take the feed symbol, the product id or the balances of another one
// (package listing). Working out the currencies of all listed instruments would take long. But each
// currency is one of a few words of its instrument, so a comparison of those words finds the rivals
// of a new instrument, and a few harmless others.

// words has what an instrument's names and base may be, and what its quote may be. Some are empty.
type words struct {
	bases  [4]string
	quotes [2]string
}

func wordsOf(in *book.InstrumentSpec) words {
	w := words{[4]string{in.Name, in.Symbol, in.Base}, [2]string{in.Quote}}
	// A long name with several separators is no pair. A short one may be read as a product id.
	at := separatorIn(in.Name)
	if at >= 0 && (len(in.Name) <= book.MaxSymbol || separatorIn(in.Name[at+1:]) < 0) {
		w.bases[3], w.quotes[1] = in.Name[:at], in.Name[at+1:]
	}
	return w
}

// separatorIn returns the index of the first dash or slash, or -1.
func separatorIn(name string) int {
	for i := range len(name) {
		if name[i] == '-' || name[i] == '/' {
			return i
		}
	}
	return -1
}

// anyAlike reports whether a word is like one of the others. It ignores case, and takes all other
// signs for the same, because the separators of a name become underscores in a currency.
func anyAlike(word string, others []string) bool {
	fold := func(c byte) byte {
		if small := c | ('a' - 'A'); 'a' <= small && small <= 'z' || '0' <= c && c <= '9' {
			return small
		}
		return '_'
	}
	for _, other := range others {
		same := word != "" && len(word) == len(other)
		for i := len(word) - 1; same && i >= 0; i-- { // Similar names differ at their ends.
			same = fold(word[i]) == fold(other[i])
		}
		if same {
			return true
		}
	}
	return false
}

// newInstrument has the words of an instrument that a command lists.
type newInstrument struct {
	name string
	// The field all has the bases and the quotes, with the market's currency.
	bases, all []string
}

func newListing(name string, settings map[string]string, currency string) newInstrument {
	w := wordsOf(&book.InstrumentSpec{Name: name, Symbol: settings["feed_symbol"], Base: settings["base"],
		Quote: settings["quote"]})
	set := func(words ...string) []string {
		return slices.DeleteFunc(slices.Clone(words), func(word string) bool { return word == "" })
	}
	return newInstrument{name, set(w.bases[:]...), append(set(w.bases[:]...), set(w.quotes[0], w.quotes[1], currency)...)}
}

// addRivals selects the instruments that the checks of a new one need. Of those that only share a
// quote with it, one for each spelling is enough. If a removed instrument is a rival, it matters
// whether any participant still holds its currencies.
func (s *selection) addRivals(m *book.Market, listed newInstrument) {
	for symbol := range listing.FeedSymbols(listed.name) {
		number, taken := m.InstrumentBySymbol(symbol)
		if !taken {
			break
		}
		s.add(Instrument, number)
	}
	var quotes []string
	for i := range m.NumInstruments() {
		number := uint16(i + 1)
		in := m.InstrumentEntry(number)
		w, rival := wordsOf(&in.InstrumentSpec), false
		for _, base := range w.bases {
			rival = rival || anyAlike(base, listed.all)
		}
		for _, quote := range w.quotes {
			switch {
			case in.Retired:
				// Its quote matters if the new instrument has it as its base, or spells it
				// otherwise.
				rival = rival || anyAlike(quote, listed.bases) || anyAlike(quote, listed.all) && !slices.Contains(listed.all, quote)
			case anyAlike(quote, listed.all) && !slices.Contains(quotes, quote):
				// The half of a name like ES-DEC27 is no quote.
				if _, moved := in.Moves(""); moved == quote {
					rival, quotes = true, append(quotes, quote)
				}
			}
		}
		if rival {
			s.add(Instrument, number)
			s.whole[Participant] = s.whole[Participant] || m.InstrumentEntry(m.Current(number)).Retired
		}
	}
}
