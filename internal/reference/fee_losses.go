package reference

import (
	"cmp"
	"fmt"
	"slices"

	"exchange/book"
	"exchange/internal/config"
)

// A command warns of rates by which a firm earns without risk (config.OwnRates). A replica's file
// sets such rates only together with a new entry. Release 1.1.0 has added entries without them, so
// they may have been in the file for a long time, and a restart must not begin to pay them.

// feeTable has the rates of all instruments and participants.
type feeTable struct {
	instruments []book.InstrumentFees // It has only those with fees.
	own         config.OwnRates
}

// feesAfter returns the rates that hold after changes.
func (s *State) feesAfter(changes []Change) (t feeTable) {
	after := s.afterwards(slices.DeleteFunc(slices.Clone(changes), func(c Change) bool { return c.Action() == "" }))
	var entries []*Entry
	for _, e := range slices.Concat(s.entries[Instrument], s.entries[Participant]) {
		if stays := after(e.Key); stays != nil {
			entries = append(entries, stays)
		}
	}
	for _, c := range changes {
		if c.Action() == "add" {
			entries = append(entries, c.To)
		}
	}
	var participants []book.ParticipantTerms
	for _, e := range entries {
		switch r := e.money().(type) {
		case book.InstrumentFees:
			if r.FeesTo != "" {
				t.instruments = append(t.instruments, r)
			}
		case book.ParticipantTerms:
			participants = append(participants, r)
		}
	}
	t.own = config.OwnRatesOf(participants)
	return t
}

// lossBy says how the rates that a change sets let a firm earn; empty: they do not.
func (t feeTable) lossBy(c *Change) string {
	switch r := c.moneyRecord().(type) {
	case book.InstrumentFees:
		return t.own.Loss(r)
	case book.ParticipantTerms:
		old := cmp.Or(c.From, Blank(c.Key)).money().(book.ParticipantTerms)
		for _, in := range t.instruments {
			if why := t.own.LossBy(in, old.AccountTerms, r); why != "" {
				return why
			}
		}
	}
	return ""
}

func setsMoney(c Change) bool { return c.moneyRecord() != nil }

// FeeLoss says how the rates that changes set let a firm earn without risk; empty: they do not.
func (s *State) FeeLoss(changes []Change) string {
	if !slices.ContainsFunc(changes, setsMoney) {
		return ""
	}
	table := s.feesAfter(changes)
	var all []string
	for i := range changes {
		if why := table.lossBy(&changes[i]); why != "" {
			all = append(all, why)
		}
	}
	slices.Sort(all)
	all = slices.Compact(all)
	switch len(all) {
	case 0:
		return ""
	case 1:
		return all[0]
	}
	return fmt.Sprintf("%s (one of %d such cases)", all[0], len(all))
}

// withoutLosses takes such rates out of a file's changes to existing entries. The instruments are
// checked first, so that a participant's rebate does not keep an instrument from getting its fees.
func (s *State) withoutLosses(changes []Change) []Change {
	if s.AwaitsFirstFile() || !slices.ContainsFunc(changes, setsMoney) {
		return changes
	}
	strip := func(kind Kind, table feeTable) {
		for i := range changes {
			if c := &changes[i]; c.Kind == kind && c.From != nil && table.lossBy(c) != "" {
				c.To = c.To.withoutRates()
			}
		}
	}
	strip(Instrument, s.feesAfter(nil))
	strip(Participant, s.feesAfter(changes))
	return slices.DeleteFunc(changes, func(c Change) bool {
		return c.Action() == "change" && c.history == nil && equal(c.From, c.To)
	})
}

// withoutRates returns an instrument without fees, or a participant without rates of its own.
func (e *Entry) withoutRates() *Entry {
	switch v := e.value.(type) {
	case config.Instrument:
		v.InstrumentRules = v.WithFees(book.InstrumentFees{})
		return e.withRulesOf(newEntry(v))
	case participant:
		v.MakerFee, v.TakerFee = "", ""
		return newEntry(v)
	}
	return e
}
