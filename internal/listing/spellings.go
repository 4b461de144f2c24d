package listing

import (
	"iter"
	"maps"
	"slices"
	"strings"
)

// Many clients write all names in capitals. They would take usd and USD for one currency, and show
// the balance of one as that of the other. So a new instrument must not bring a name that differs
// from one in use only in case. Earlier releases could list such names, and they stay usable.

// name is a symbol, a feed symbol or a currency.
type name struct{ kind, text string }

func (n name) folded() name { return name{n.kind, strings.ToUpper(n.text)} }

// spellings has the names in use. They are keyed by their folded form.
type spellings map[name][]spelling

// spelling is one way to write a name, and a description of what uses it.
type spelling struct{ text, user string }

func (all spellings) add(n name, user string) {
	if _, exact := all.find(n); !exact {
		all[n.folded()] = append(all[n.folded()], spelling{n.text, user})
	}
}

// find returns the name's own spelling if that is in use, and otherwise the first one. Its text is
// empty if there is none.
func (all spellings) find(n name) (found spelling, exact bool) {
	for _, found = range slices.Backward(all[n.folded()]) {
		if found.text == n.text {
			return found, true
		}
	}
	return found, false
}

// keyedName is a name of an instrument, and the key of the field that gives it.
type keyedName struct {
	key string
	name
}

func (t Terms) names(currency string) [4]keyedName {
	base, quote := t.moves(currency)
	return [...]keyedName{{"symbol", name{"symbol", t.Name}}, {"quote", name{"currency", quote}},
		{"base", name{"currency", base}}, {"feed_symbol", name{"feed symbol", t.OnFeed()}}}
}

func (all spellings) addTerms(t Terms, currency string) {
	for _, n := range t.names(currency) {
		all.add(n.name, "the instrument "+t.Name)
	}
}

// RefuseOtherCase makes Resolve refuse a new instrument with a symbol or a currency that differs
// only in case from one in use. The currencies in held are in use besides those of the instruments.
func (set *Set) RefuseOtherCase(held iter.Seq[string]) {
	set.spellings = spellings{}
	set.spellings.add(name{"currency", set.currency}, "the market (web.quote_currency)")
	for _, listed := range slices.Sorted(maps.Keys(set.byName)) {
		set.spellings.addTerms(set.byName[listed], set.currency)
	}
	for _, currency := range slices.Sorted(held) {
		set.spellings.add(name{"currency", currency}, "a participant's balance")
	}
}

// checkCase refuses a new instrument that would add another spelling of a name.
func (set *Set) checkCase(s *Spec, t Terms) error {
	if set.spellings == nil {
		return nil
	}
	own := spellings{}
	for _, n := range t.names(set.currency) {
		other, exact := set.spellings.find(n.name)
		if other.text == "" {
			other, exact = own.find(n.name)
		}
		if other.text != "" && !exact {
			return s.invalid(n.key, n.text, "it differs only in case from the %s %s of %s, and clients would "+
				"confuse the two; write %[2]s, or choose another name", n.kind, other.text, other.user)
		}
		own.add(n.name, "the same instrument")
	}
	return nil
}
