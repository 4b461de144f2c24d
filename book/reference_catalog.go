package book

import (
	"cmp"
	"strconv"
	"strings"

	"exchange/book/internal/refdata"
)

// catalog has the instruments and the participants. Its methods need no other part of the market.
type catalog struct{ refdata.Data }

func (ref *catalog) numInstruments() int { return len(ref.Instruments) - 1 }

func (ref *catalog) decimals(instrument uint16) Decimals {
	return Decimals(ref.Entries[instrument].Decimals)
}

func (ref *catalog) units(instrument uint16) units {
	l := &ref.Instruments[instrument]
	return units{l.Tick, l.Lot, ref.decimals(instrument)}
}

func (ref *catalog) entry(number uint16) InstrumentEntry {
	l, e := &ref.Instruments[number], &ref.Entries[number]
	return InstrumentEntry{
		InstrumentSpec{e.Name, l.Symbol, Decimals(e.Decimals), l.Tick, l.Lot, e.ReferencePrice, e.Base, e.Quote,
			e.MinValue},
		e.Locate, int(e.Revision), e.PendingTick, e.PendingLot, l.Retired, e.Complete,
	}
}

// referencePrice returns an instrument's last price, or else that of its listing, on the nearest
// tick; 0: it has neither.
func (ref *catalog) referencePrice(number uint16) int64 {
	if last := ref.lastInTicks(number); last != 0 {
		return last
	}
	return ref.nearestTick(number, ref.LastPrice(number))
}

// nearestTick converts a price in units, or the price of the listing in place of 0.
func (ref *catalog) nearestTick(number uint16, price int64) int64 {
	l := &ref.Instruments[number]
	price = cmp.Or(price, ref.Entries[number].ReferencePrice)
	if price == 0 {
		return 0
	}
	return min(max((price+l.Tick/2)/l.Tick, 1), l.MaxPrice)
}

// lotsLeft converts the shares that are to be left of an order to lots: a part of a lot is not
// taken off.
func (ref *catalog) lotsLeft(o *order, shares int64) int64 {
	lot := ref.Instruments[o.Instrument].Lot
	return shares/lot + (shares%lot+lot-1)/lot
}

// symbolFor returns the symbol that a name had when it was removed, or one that no other name has
// had: the name, or its first letters and digits, perhaps with a number at the end.
func (ref *catalog) symbolFor(name string) string {
	if old := ref.LastNamed(name); old != 0 {
		if _, taken := ref.BySymbol(ref.Instruments[old].Symbol); !taken {
			return ref.Instruments[old].Symbol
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
	for n := len(ref.Instruments); symbol == "" || ref.LastWithSymbol(symbol)|ref.LastNamed(symbol) != 0; n++ {
		digits := strconv.Itoa(n)
		symbol = letters[:min(len(letters), MaxSymbol-len(digits))] + digits
	}
	return symbol
}

// listingReason returns the reject reason if a new instrument cannot be listed.
func (ref *catalog) listingReason(most int, s InstrumentSpec) Reason {
	_, nameTaken := ref.BySymbol(s.Name)
	_, symbolTaken := ref.BySymbol(s.Symbol)
	switch {
	case s.Name == "" || !isWord(s.Name, MaxName):
		return InstrumentNameInvalid
	case !isWord(s.Symbol, MaxSymbol):
		return SymbolInvalid
	case nameTaken || symbolTaken:
		return SymbolTaken
	case ref.NumListed() >= most:
		return InstrumentsFull
	case ref.NumbersLeft() == 0:
		return InstrumentNumbersUsed
	}
	return NoReason
}

// startTrading gives an instrument that is being listed the state of the market.
func (ref *catalog) startTrading(halted bool, number uint16) {
	l := &ref.Instruments[number]
	l.State, ref.Entries[number].HaltedWithMarket = StateTrading, halted
	if halted {
		l.State = StateHalted
	}
}
