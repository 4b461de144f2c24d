package reference

import (
	"maps"
	"slices"

	"exchange/book"
)

// Part selects the entries that the plan and the checks of one command need, so that the cost of
// the command does not grow with the market. A State that has only a part must serve no other
// command, and no file.
type Part func(*book.Market) selection

// selection has the numbers of the instruments, participants or sessions to read. The sessions
// include the accounts. A kind that is not in the map is read as a whole.
type selection map[Kind][]uint16

// visit calls each for the selected numbers of a kind, of which the market has count.
func (s selection) visit(look Look, k Kind, count func(*book.Market) int, each func(*book.Market, uint16)) error {
	numbers, limited := s[k]
	switch {
	case !limited:
		return look.Pieces(count, func(m *book.Market, i int) { each(m, uint16(i+1)) })
	case len(numbers) == 0:
		return nil
	}
	return look.Pieces(func(*book.Market) int { return len(numbers) }, func(m *book.Market, i int) { each(m, numbers[i]) })
}

// PartFor returns the Part for a command that adds, changes or removes one entry, with the given
// settings. It returns nil if the command needs all entries.
func PartFor(op book.Op, key Key, settings map[string]string) Part {
	switch {
	case key.Kind == Operator:
		return func(*book.Market) selection { return selection{Instrument: nil, Participant: nil, Session: nil} }
	case key.Kind == Session, key.Kind == Account:
		return func(*book.Market) selection { return selection{Instrument: nil} }
	case key.Kind == Participant && op != book.OpRemove:
		return func(m *book.Market) selection { return selectParticipant(m, op, key.Name, settings) }
	}
	return nil
}

// selectParticipant selects a participant, and what the check of its fee rates needs.
func selectParticipant(m *book.Market, op book.Op, name string, settings map[string]string) selection {
	change := book.ParticipantChange{Op: op, ParticipantSpec: book.ParticipantSpec{Name: name}}
	if why := m.Preview(change).Reason; why == book.ParticipantsFull || why == book.NoSuchEntry {
		return selection{Instrument: nil, Session: nil} // The refusal counts the names, or suggests one.
	}
	accounts := book.AccountsOf(m)
	number := accounts.Holder(name)
	participants, terms := map[uint16]bool{number: true}, accounts.Terms(number)
	var instruments []uint16
	if terms.OwnMaker || terms.OwnTaker || settings["maker_fee"]+settings["taker_fee"] != "" {
		instruments = selectRates(m, participants)
	}
	delete(participants, 0)
	return selection{Instrument: instruments, Participant: slices.Sorted(maps.Keys(participants)), Session: nil}
}

// holdersOfRates is how many participants with the same rates the check of fees needs. The rates
// of two may not count: those of the changed participant, and those of an instrument's payee.
const holdersOfRates = 3

// selectRates returns the first instrument with each combination of fee rates and payee. It adds
// these payees to the participants, and a few participants with each pair of own rates.
func selectRates(m *book.Market, participants map[uint16]bool) (instruments []uint16) {
	accounts, seen := book.AccountsOf(m), map[book.InstrumentFees]bool{}
	for i := range m.NumInstruments() {
		number := uint16(i + 1)
		fees := accounts.Fees(number)
		fees.Name = ""
		if fees.FeesTo != "" && !seen[fees] && !m.InstrumentEntry(number).Retired {
			seen[fees] = true
			instruments = append(instruments, number)
			participants[accounts.Holder(fees.FeesTo)] = true
		}
	}
	holders := map[book.AccountTerms]int{}
	for i := range m.NumParticipants() {
		number := uint16(i + 1)
		if terms := accounts.Terms(number); (terms.OwnMaker || terms.OwnTaker) && holders[terms] < holdersOfRates {
			holders[terms]++
			participants[number] = true
		}
	}
	return instruments
}
