// Package refdata keeps a market's reference data: instruments, with the statistics of their day,
// and participants. Data is the whole of it, with its snapshot section and its hash.
package refdata

import (
	"cmp"
	"math"
	"slices"

	"exchange/book/internal/clientid"
	"exchange/book/internal/state"
)

// The feed's bounds of a quantity in shares, and of a price in 1/10,000.
const (
	MaxShares    = math.MaxUint32
	MaxFeedPrice = 2_000_000_000
)

// Instrument is what is listed.
type Instrument struct {
	Symbol string
	// Tick in 1/10,000, Lot in shares.
	Tick, Lot int64
	// State is ITCH's trading state: 'T' or 'H'.
	State byte
}

// Listed is an instrument with the bounds of its orders, in ticks and lots.
type Listed struct {
	Instrument
	MaxPrice, MaxQty int64
	Day              Statistics
	// Retired: it was removed, or goes on under another number. Its State is 'H'.
	Retired bool
}

// Participant is a firm. Orders of one Group, which is the number of a member, may be kept from
// trading with each other. So may those of one Label that is not empty.
type Participant struct {
	Name    clientid.ID
	Group   uint16
	Label   string
	Retired bool
	// Replaced: it is retired, and another person has got its name. Since is the index of the
	// command that has added it, or 0 under older rules.
	Replaced bool
	Since    uint64
}

// PersonsSection returns the section with each participant's Since and Replaced.
func (d *Data) PersonsSection() state.Section {
	used := slices.ContainsFunc(d.Participants, func(p Participant) bool { return p.Since != 0 })
	return state.Section{Name: "persons", Empty: !used, Code: func(c *state.Codec) {
		for i := 1; i < len(d.Participants); i++ {
			c.Values(&d.Participants[i].Since, &d.Participants[i].Replaced)
		}
	}}
}

// Data has instruments and participants by number; 0 is none.
type Data struct {
	Instruments  []Listed
	Entries      []Entry
	Participants []Participant
	maxQty       int64
	index
}

// New has room for so many participants. No order has more than maxQty lots.
func New(participants int, maxQty int64) Data {
	d := Data{Instruments: make([]Listed, 1), Entries: make([]Entry, 1), Participants: make([]Participant, 1, participants+1),
		maxQty: maxQty}
	d.Reindex()
	return d
}

// Has tells whether a number is an instrument's.
func (d *Data) Has(instrument uint16) bool {
	return instrument != 0 && int(instrument) < len(d.Instruments)
}

// List adds an instrument whose Tick and Lot are above 0, and returns its number. A number must be
// left.
func (d *Data) List(in Instrument, e Entry) uint16 {
	number := uint16(len(d.Instruments))
	e.Locate = cmp.Or(e.Locate, number)
	d.Instruments, d.Entries = append(d.Instruments, Listed{Instrument: in}), append(d.Entries, e)
	d.bound(&d.Instruments[number])
	d.noteNames(number)
	d.listed++
	return number
}

func (d *Data) bound(l *Listed) {
	l.MaxPrice, l.MaxQty = MaxFeedPrice/l.Tick, min(d.maxQty, MaxShares/l.Lot)
}

// AddParticipant adds one to the group of a member, or with the member 0 to a group of its own. It
// returns false if there is no room.
func (d *Data) AddParticipant(name *clientid.ID, member uint16) bool {
	n := len(d.Participants)
	if n < cap(d.Participants) {
		d.Participants = append(d.Participants, Participant{Name: *name, Group: cmp.Or(d.Participants[member].Group, uint16(n))})
		d.participants[string(clientid.Bytes(name))] = uint16(n)
	}
	return n < len(d.Participants)
}

// Code is the section of the reference data. The first format has no statistics and no groups.
// At most so many instruments are read, and Reindex must follow.
func (d *Data) Code(c *state.Codec, instruments int) {
	for i := range state.Each[uint32](c, len(d.Instruments)-1, instruments, "instruments") {
		l := state.Element(c, &d.Instruments, i)
		c.Values(&l.Symbol, &l.State, &l.Tick, &l.Lot)
		if c.Format >= 2 {
			c.Values(&l.Day)
		}
		if l.Tick < 1 || l.Lot < 1 {
			c.Fail("instrument %d", i)
		} else if c.Reading {
			d.bound(l)
		}
		if c.Reading {
			d.Entries = append(d.Entries, Entry{Name: l.Symbol, EntryNumbers: EntryNumbers{Revision: 1, Locate: uint16(i)}})
		}
	}
	for i := range state.Each[uint32](c, len(d.Participants)-1, cap(d.Participants)-1, "participants") {
		p := state.Element(c, &d.Participants, i)
		c.Values(&p.Name)
		if c.Format >= 2 {
			c.Values(&p.Group)
		} else {
			p.Group = uint16(i)
		}
		if p.Group == 0 || int(p.Group) > i {
			c.Fail("participant %d", i)
		}
	}
}

// Hash takes the reference data into a rolling hash.
func (d *Data) Hash(h uint64) uint64 {
	for i := 1; i < len(d.Instruments); i++ {
		l := &d.Instruments[i]
		h = state.HashWords(state.HashBytes(h, []byte(l.Symbol)), uint64(l.Tick), uint64(l.Lot), uint64(l.State))
		h = state.HashWords(h, state.Words(&l.Day)...)
	}
	for _, p := range d.Participants[1:] {
		h = state.HashWords(state.HashBytes(h, p.Name[:]), uint64(p.Group))
	}
	return h
}
