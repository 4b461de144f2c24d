package refdata

import (
	"math"
	"slices"

	"exchange/book/internal/clientid"
	"exchange/book/internal/state"
)

// MaxNumbers is how many numbers there are for instruments. A number is never used again.
const MaxNumbers = math.MaxUint16

// Entry is what version 12 of the rules adds to an instrument. A number keeps its Name, Symbol,
// Decimals, Tick and Lot for ever, so that whatever names the number keeps its meaning.
type Entry struct {
	Name, Base, Quote string
	EntryNumbers
	// Complete: a record has set the entry. HaltedWithMarket: it trades again when the market does.
	Complete, HaltedWithMarket bool
	// Before are the day's trades under earlier numbers, in units of price and quantity.
	Before Statistics
	// MinValue is from version 14 of the rules, and has a section of its own.
	MinValue int64
	// Set has a section of its own in snapshots.
	Set SetPrice
}

// EntryNumbers are in snapshots as they lie in memory.
type EntryNumbers struct {
	Decimals, ReferencePrice int64
	// PendingTick and PendingLot hold from the next day; 0: nothing changes then.
	PendingTick, PendingLot int64
	Revision                uint32
	// Locate is the number of the first revision, Next that of the next one; 0: there is none.
	Locate, Next uint16
}

// index is derived from the tables. Its maps have the newest number of each name, retired or not.
type index struct {
	names, symbols, participants map[string]uint16
	listed, pending              int
	// Revised tells whether any instrument has a Next.
	Revised bool
}

// Reindex derives the index, after a snapshot has been read.
func (d *Data) Reindex() {
	d.index = index{names: map[string]uint16{}, symbols: map[string]uint16{}, participants: map[string]uint16{}}
	for number := 1; number < len(d.Instruments); number++ {
		e := &d.Entries[number]
		d.noteNames(uint16(number))
		d.listed += int(state.Flag(!d.Instruments[number].Retired))
		d.pending += int(state.Flag(e.PendingTick != 0))
		d.Revised = d.Revised || e.Next != 0
	}
	for number := 1; number < len(d.Participants); number++ {
		if p := &d.Participants[number]; !p.Replaced {
			d.participants[string(clientid.Bytes(&p.Name))] = uint16(number)
		}
	}
}

func (d *Data) noteNames(number uint16) {
	d.names[d.Entries[number].Name], d.symbols[d.Instruments[number].Symbol] = number, number
}

// NumListed is how many instruments are not retired. NumbersLeft is how many numbers are neither
// used nor needed for a pending tick or lot.
func (d *Data) NumListed() int   { return d.listed }
func (d *Data) NumbersLeft() int { return MaxNumbers - (len(d.Instruments) - 1) - d.pending }

// LastNamed and LastWithSymbol give the newest number, which may be retired; 0: there is none.
func (d *Data) LastNamed(name string) uint16        { return d.names[name] }
func (d *Data) LastWithSymbol(symbol string) uint16 { return d.symbols[symbol] }

// BySymbol finds the number of a listed instrument by its name or its symbol.
func (d *Data) BySymbol(symbol string) (uint16, bool) {
	if number := d.names[symbol]; number != 0 && !d.Instruments[number].Retired {
		return number, true
	}
	if number := d.symbols[symbol]; number != 0 && !d.Instruments[number].Retired {
		return number, true
	}
	return 0, false
}

// Current is the number of an instrument's last revision.
func (d *Data) Current(number uint16) uint16 {
	for int(number) < len(d.Entries) && d.Entries[number].Next != 0 {
		number = d.Entries[number].Next
	}
	return number
}

// Succeeds tells whether a number is of the instrument that had the old number: a revision of it,
// or a listing under its name after it was removed.
func (d *Data) Succeeds(number, old uint16) bool {
	number, old = d.Current(number), d.Current(old)
	return number == old || int(max(number, old)) < len(d.Entries) && d.Instruments[old].Retired &&
		d.Entries[number].Name == d.Entries[old].Name
}

// SetPending sets the tick and lot of the next day; 0: they stay.
func (d *Data) SetPending(number uint16, tick, lot int64) {
	e := &d.Entries[number]
	d.pending += int(state.Flag(tick != 0)) - int(state.Flag(e.PendingTick != 0))
	e.PendingTick, e.PendingLot = tick, lot
}

// Retire ends the listing under a number.
func (d *Data) Retire(number uint16) {
	l := &d.Instruments[number]
	d.SetPending(number, 0, 0)
	d.listed -= int(state.Flag(!l.Retired))
	l.Retired, l.State, d.Entries[number].HaltedWithMarket = true, 'H', false
}

// Relist takes Retire back. The number must be the newest of its name and of its symbol.
func (d *Data) Relist(number uint16) {
	d.Instruments[number].Retired = false
	d.listed++
}

// Revise retires a number, and lists its instrument under a new one with another tick and lot.
func (d *Data) Revise(old uint16, tick, lot int64) uint16 {
	in, e := d.Instruments[old].Instrument, d.Entries[old]
	in.Tick, in.Lot = tick, lot
	e.Revision, e.PendingTick, e.PendingLot = e.Revision+1, 0, 0
	d.Retire(old)
	number := d.List(in, e)
	d.Inherit(old, number)
	d.Entries[old].Next, d.Revised = number, true
	return number
}

// Inherit gives a revision the trades of the revision before it. It returns their last price in the
// new ticks; 0: there is none, or it is off the new tick.
func (d *Data) Inherit(old, number uint16) (last int64) {
	l, before := &d.Instruments[number], d.InUnits(old)
	d.Entries[number].Before = before
	if before.Last%l.Tick == 0 {
		last = before.Last / l.Tick
	}
	if l.Day.LastQty == 0 {
		l.Day.Last = last
	}
	return last
}

// LastParticipant is the number of a participant, which may be retired; 0: there is none.
func (d *Data) LastParticipant(name string) uint16 { return d.participants[name] }

// ByName finds the number of a participant that is not retired.
func (d *Data) ByName(name string) (uint16, bool) {
	if number := d.participants[name]; number != 0 && !d.Participants[number].Retired {
		return number, true
	}
	return 0, false
}

// ReuseParticipant gives the number of a retired participant to another one.
func (d *Data) ReuseParticipant(number uint16, name *clientid.ID) {
	if old := &d.Participants[number]; !old.Replaced {
		delete(d.participants, string(clientid.Bytes(&old.Name)))
	}
	d.Participants[number] = Participant{Name: *name, Group: number}
	d.participants[string(clientid.Bytes(name))] = number
}

// CodeEntries is the section of what version 12 of the rules adds. Code has come before.
func (d *Data) CodeEntries(c *state.Codec) {
	for i := 1; i < len(d.Instruments); i++ {
		e := &d.Entries[i]
		c.Values(&e.Name, &e.Base, &e.Quote, &e.Complete, &e.HaltedWithMarket, &d.Instruments[i].Retired)
		state.Value(c, &e.EntryNumbers)
		if e.Revision > 1 {
			state.Value(c, &e.Before)
		}
		if e.Next != 0 && (int(e.Next) <= i || int(e.Next) >= len(d.Entries)) || e.PendingTick < 0 || e.PendingLot < 0 ||
			(e.PendingTick == 0) != (e.PendingLot == 0) {
			c.Fail("instrument %d", i)
		}
	}
	for i := 1; i < len(d.Participants); i++ {
		c.Values(&d.Participants[i].Label, &d.Participants[i].Retired)
	}
}

// HashEntries takes the same into a rolling hash; ok is false if stop said so.
func (d *Data) HashEntries(h uint64, stop func() bool) (_ uint64, ok bool) {
	for i := 1; i < len(d.Instruments); i++ {
		if i%state.ReadAtOnce == 0 && stop() {
			return 0, false
		}
		e := &d.Entries[i]
		h = state.HashWords(state.HashTexts(h, e.Name, e.Base, e.Quote), state.Words(&e.EntryNumbers)...)
		h = state.HashWords(h, state.Flag(e.Complete)<<2|state.Flag(e.HaltedWithMarket)<<1|state.Flag(d.Instruments[i].Retired))
		if e.Revision > 1 {
			h = state.HashWords(h, state.Words(&e.Before)...)
		}
		if e.MinValue != 0 {
			h = state.HashWords(h, uint64(e.MinValue))
		}
	}
	for i := 1; i < len(d.Participants); i++ {
		h = state.HashWords(state.HashTexts(h, d.Participants[i].Label), state.Flag(d.Participants[i].Retired))
	}
	return h, true
}

// MinValuesSection is the section of the entries' MinValues. HashEntries has them.
func (d *Data) MinValuesSection() state.Section {
	empty := !slices.ContainsFunc(d.Entries, func(e Entry) bool { return e.MinValue != 0 })
	return state.Section{Name: "min values", Empty: empty, Large: true, Code: func(c *state.Codec) {
		for i := 1; i < len(d.Entries); i++ {
			state.Value(c, &d.Entries[i].MinValue)
			if d.Entries[i].MinValue < 0 {
				c.Fail("the least value of instrument %d", i)
			}
		}
	}}
}
