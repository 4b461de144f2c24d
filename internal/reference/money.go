package reference

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"exchange/book"
	"exchange/internal/config"
	"exchange/internal/listing"
)

// An instrument's fees and a participant's exceptions are among the entry's rules (rules.go). The
// book takes them in a further record.

// money returns that record, without the market's currency; nil: the entry's kind has none.
func (e *Entry) money() book.Record {
	switch v := e.value.(type) {
	case config.Instrument:
		fees, _ := v.Fees() // checked by resolve
		fees.Name = e.Name
		return fees
	case participant:
		terms, _ := v.Terms() // checked with the file, or by With
		return book.ParticipantTerms{Name: e.Name, AccountTerms: terms}
	}
	return nil
}

// moneyRecord returns the record that the change needs for fees or exceptions; nil: it needs none.
func (c *Change) moneyRecord() book.Record {
	if c.To == nil || c.To.money() == cmp.Or(c.From, Blank(c.Key)).money() {
		return nil
	}
	if fees, is := c.To.money().(book.InstrumentFees); is {
		fees.MarketCurrency = c.To.currency
		return fees
	}
	return c.To.money()
}

// payee returns the participant that gets an instrument's fees; its name is empty if there is none.
func (e *Entry) payee() Key { return Key{Participant, e.Settings["fees_to"]} }

// holdings is what the funds and the API keys of a market mean for changes of its reference data.
type holdings struct {
	// By the name of a participant: it has balances; keys; open orders without cover.
	balances, keys, uncovered map[string]bool
	currencies                map[string]bool // of which anybody has a balance
	trading                   map[string]bool // the participants that have open orders
	removed                   []listing.Terms
	needsCover                bool // orders need cover in some currency
	// assets has the instruments so far, once a command has listed one.
	assets *listing.Assets
}

func newHoldings() holdings {
	return holdings{balances: map[string]bool{}, keys: map[string]bool{}, uncovered: map[string]bool{},
		currencies: map[string]bool{}, trading: map[string]bool{}}
}

func (h *holdings) readParticipant(m *book.Market, number uint16) {
	name := m.Participant(number)
	for _, b := range m.Balances(number) {
		h.balances[name], h.currencies[b.Currency] = true, true
	}
	if m.Exposure(number).OpenOrders > 0 {
		h.trading[name] = true
	}
	if !m.HasFunds(number) && !book.AccountsOf(m).UsesCredit(number) && m.Exposure(number).OpenOrders > 0 {
		h.uncovered[name] = true
	}
}

// assets returns those of the instruments that stay, and of removed ones whose base is still held.
func (s *State) assets(stays func(*Entry) bool) *listing.Assets {
	assets, gone := listing.NewAssets(s.currency), slices.Clone(s.held.removed)
	for _, e := range s.entries[Instrument] {
		if stays(e) {
			assets.Add(e.terms)
		} else {
			gone = append(gone, e.terms)
		}
	}
	for _, t := range gone {
		if base, _ := t.Moves(s.currency); s.held.currencies[base] {
			assets.AddRemoved(t)
		}
	}
	return assets
}

// Understand gives an instrument that a command lists its currencies and its units, or says why
// they are ambiguous. It returns any other entry as it is.
func (s *State) Understand(e *Entry) (_ *Entry, err error) {
	written, is := e.value.(config.Instrument)
	if !is || s.Entry(e.Key) != nil {
		return e, nil
	}
	if s.held.assets == nil {
		s.held.assets = s.assets(func(*Entry) bool { return true })
	}
	written.Spec, err = s.held.assets.Understand(written.WithLargeUnits())
	return newEntry(written), err
}

// Understood says what an instrument that the change lists trades; empty: it lists none.
func (c *Change) Understood() string {
	if c.Action() != "add" || c.Kind != Instrument || c.Problem != nil {
		return ""
	}
	return c.To.terms.Understood(c.To.currency, c.To.rules().(book.InstrumentRules).MaxQty)
}

// AtRisk says what the changes of a file would do to customers' money or keys; empty: nothing. A
// file's instruments are listed as they stand, so their currencies may be wrong.
func (s *State) AtRisk(changes []Change) string {
	after := s.afterwards(changes)
	assets := s.assets(func(e *Entry) bool { return after(e.Key) != nil })
	var customers, risks []string
	for _, c := range changes {
		switch {
		case c.Kind == Participant && c.Action() == "remove" && (s.held.balances[c.Name] || s.held.keys[c.Name]):
			customers = append(customers, c.Name)
		case s.heir(c.To) != "":
			if len(risks) < problemsShown {
				risks = append(risks, fmt.Sprintf("%v may be meant for the removed participant that was %s before",
					c.Key, s.heir(c.To)))
			}
		case c.Understood() != "":
			if why := assets.Disagreement(c.To.terms); why != "" && len(risks) < problemsShown {
				risks = append(risks, why)
			}
		}
	}
	if n := len(customers); n > problemsShown {
		customers = append(customers[:problemsShown], fmt.Sprint(n-problemsShown, " more"))
	}
	if len(customers) > 0 {
		risks = append(risks, "participants with balances or API keys would be removed ("+strings.Join(customers,
			", ")+")")
	}
	return strings.Join(risks, ", and ")
}

// checkCurrencies refuses a new instrument whose currencies would be a guess, if the market keeps
// balances. In a market without funds, the first deposit makes this check.
func (s *State) checkCurrencies(c *Change) error {
	if !s.held.needsCover || c.Understood() == "" {
		return nil
	}
	if err := c.To.terms.Guess(s.currency); err != nil {
		return fmt.Errorf("%v: %w", c.Key, err)
	}
	return nil
}

// checkPayee checks that the participant that gets an instrument's fees is among all entries, and
// can have funds.
func (s *State) checkPayee(e *Entry, all map[Key]*Entry) error {
	switch payee := e.payee(); {
	case payee.Name == "":
		return nil
	case all[payee] == nil && s.Entry(payee) != nil:
		return fmt.Errorf("%v would be removed, but the fees of %v go to it; change that instrument's fees_to first",
			payee, e.Key)
	case all[payee] == nil:
		return fmt.Errorf("%v: fees_to: %v is not known%s", e.Key, payee,
			cmp.Or(s.Hint(payee), "; add it with exchange admin participant add NAME"))
	case s.held.uncovered[payee.Name]:
		return fmt.Errorf("%v: fees_to: %v would become pre-funded, but has open orders that were not checked "+
			"for buying power; cancel them first",
			e.Key, payee)
	}
	return nil
}

// FeeWarnings names the changes that set fees with a coarse unit, or rates that have no effect.
func (s *State) FeeWarnings(changes []Change) (all []string) {
	after := s.afterwards(changes)
	charges := slices.ContainsFunc(changes, func(c Change) bool { return c.To != nil && c.To.payee().Name != "" }) ||
		slices.ContainsFunc(s.entries[Instrument],
			func(e *Entry) bool { return after(e.Key) != nil && after(e.Key).payee().Name != "" })
	for _, c := range changes {
		switch r := c.moneyRecord().(type) {
		case book.InstrumentFees:
			unit, fine := c.To.terms.FeeUnit(), c.To.terms.FineFeeUnit(s.currency)
			if r.FeesTo != "" && unit != fine {
				all = append(all, fmt.Sprintf("%v: its fees are rounded up to %s, so a small trade pays more than "+
					"its rate; a new listing rounds to %s", c.Key, unit, fine))
			}
		case book.ParticipantTerms:
			if (r.OwnMaker || r.OwnTaker) && !charges {
				all = append(all, fmt.Sprintf("%v: its fees apply only in instruments with fees_to, and "+
					"there is none yet", c.Key))
			}
		}
	}
	return all
}
