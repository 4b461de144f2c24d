package book

import (
	"cmp"
	"strconv"
	"strings"
)

// referencePrice is an instrument's last price, or else that of its listing, on the nearest tick;
// 0: it has neither.
func (m *Market) referencePrice(number uint16) int64 {
	if last := m.ref.Instruments[number].Day.Last; last != 0 {
		return last
	}
	return m.nearestTick(number, m.ref.Entries[number].Before.Last)
}

// nearestTick converts a price in units, or the price of the listing in place of 0.
func (m *Market) nearestTick(number uint16, price int64) int64 {
	l := &m.ref.Instruments[number]
	if price = cmp.Or(price, m.ref.Entries[number].ReferencePrice); price == 0 {
		return 0
	}
	return min(max((price+l.Tick/2)/l.Tick, 1), l.MaxPrice)
}

// lotsLeft is what is to be left of an order in lots: a part of a lot is not taken off.
func (m *Market) lotsLeft(o *order, shares int64) int64 {
	lot := m.ref.Instruments[o.Instrument].Lot
	return shares/lot + (shares%lot+lot-1)/lot
}

// symbolFor is the symbol that a name had when it was removed, or one that no other name has had:
// the name, or its first letters and digits, perhaps with a number at the end.
func (m *Market) symbolFor(name string) string {
	if old := m.ref.LastNamed(name); old != 0 {
		if _, taken := m.ref.BySymbol(m.ref.Instruments[old].Symbol); !taken {
			return m.ref.Instruments[old].Symbol
		}
	}
	if len(name) <= MaxSymbol {
		return name
	}
	letters := strings.Map(func(r rune) rune {
		if '0' <= r && r <= '9' || 'A' <= r && r <= 'Z' || 'a' <= r && r <= 'z' {
			return r
		}
		return -1
	}, name)
	symbol := letters[:min(len(letters), MaxSymbol)]
	// Counting from the next number finds a free symbol at once, however many names begin alike.
	for n := len(m.ref.Instruments); symbol == "" || m.ref.LastWithSymbol(symbol)|m.ref.LastNamed(symbol) != 0; n++ {
		digits := strconv.Itoa(n)
		symbol = letters[:min(len(letters), MaxSymbol-len(digits))] + digits
	}
	return symbol
}

// listingFault is why an instrument that is not listed cannot be.
func (m *Market) listingFault(s InstrumentSpec) Reason {
	_, nameTaken := m.ref.BySymbol(s.Name)
	_, symbolTaken := m.ref.BySymbol(s.Symbol)
	switch {
	case s.Name == "" || !isWord(s.Name, MaxName):
		return InstrumentNameInvalid
	case !isWord(s.Symbol, MaxSymbol):
		return SymbolInvalid
	case nameTaken || symbolTaken:
		return SymbolTaken
	case m.ref.NumListed() >= m.limits.Instruments:
		return InstrumentsFull
	case m.ref.NumbersLeft() == 0:
		return InstrumentNumbersUsed
	}
	return NoReason
}

// startTrading gives an instrument that is being listed the state of the market.
func (m *Market) startTrading(number uint16) {
	l := &m.ref.Instruments[number]
	if l.State, m.ref.Entries[number].HaltedWithMarket = StateTrading, m.reference.halted; m.reference.halted {
		l.State = StateHalted
	}
}
