// Package session keeps the sessions of FIX and OUCH: their sequence numbers and channels, their
// shares of the day's client ids, and which of them get drop copies. Table is the whole of it, with
// its snapshot section and its hash. Package book decides which messages follow.
package session

import (
	"exchange/book/internal/clientid"
	"exchange/book/internal/state"
)

// The protocols of a session.
const FIX, OUCH, Web = 1, 2, 3

// DropCopy in a session's Flags: it gets copies of the reports to its participant.
const DropCopy uint8 = 1 << 0

// State is all that is kept of a session. book.Session explains the first fields.
type State struct {
	Name                   string
	Participant, Heartbeat uint16
	Protocol, Flags        uint8
	Connected              bool
	Epoch                  uint32
	NextIn, NextOut        uint64
	OpenOrders             int
	// Details is the number of what it said last of its next order, Said how many details it has
	// added today.
	Details, Said uint32
	// Numbers counts the former numbers of its OUCH orders that were noted since its share was
	// renewed.
	Numbers uint32
	// before is what NextIn would be if it had made no request today.
	before   uint64
	channels *[maxChannels]Channel // nil: it has used only channel 0
	// Logons counts its Logons. Proof is what the last one that was taken brought.
	Logons uint32
	Proof  clientid.ID
}

// IsFIX, IsOUCH and IsWeb tell the protocol.
func (s *State) IsFIX() bool  { return s.Protocol == FIX }
func (s *State) IsOUCH() bool { return s.Protocol == OUCH }
func (s *State) IsWeb() bool  { return s.Protocol == Web }

// Requests is how many the session has made since its share was renewed.
func (s *State) Requests() uint64 { return s.NextIn - s.before }

// NoRequest takes back the count of the last inbound message.
func (s *State) NoRequest() { s.before++ }

// Expect sets the inbound number expected next, which is no request.
func (s *State) Expect(next uint64) {
	s.before += next - s.NextIn
	s.NextIn = next
}

// Table has all sessions.
type Table struct {
	All      []State // by number; 0 is none
	firms    []firm  // by participant
	drops    bool    // a session gets copies
	channels [][maxChannels]Channel
}

// firm lists the sessions of a participant, and those of them that get copies.
type firm struct{ sessions, drops []uint16 }

// NewTable has room for so many sessions, participants, and sessions with channels.
func NewTable(sessions, participants, channels int) Table {
	return Table{All: make([]State, 1, sessions+1), firms: make([]firm, participants+1),
		channels: make([][maxChannels]Channel, 0, channels)}
}

// Add adds a session and returns its number; 0: there is no room.
func (t *Table) Add(name string, participant uint16, protocol, flags uint8) uint16 {
	if len(t.All) == cap(t.All) {
		return 0
	}
	t.All = append(t.All, State{Name: name, Participant: participant, Protocol: protocol, Flags: flags, NextIn: 1, NextOut: 1, before: 1})
	return t.list(uint16(len(t.All) - 1))
}

// list notes a session with its participant.
func (t *Table) list(number uint16) uint16 {
	f := &t.firms[t.All[number].Participant]
	f.sessions = append(f.sessions, number)
	if t.All[number].Flags&DropCopy != 0 {
		f.drops, t.drops = append(f.drops, number), true
	}
	return number
}

// HasDropCopies tells whether any session gets copies. DropCopies lists those that get the reports
// to a session.
func (t *Table) HasDropCopies() bool           { return t.drops }
func (t *Table) DropCopies(of uint16) []uint16 { return t.firms[t.All[of].Participant].drops }

// Siblings lists the sessions of a session's participant, with that session.
func (t *Table) Siblings(of uint16) []uint16 { return t.firms[t.All[of].Participant].sessions }

// OpenOrders is how many orders the participant of a session has open.
func (t *Table) OpenOrders(of uint16) int { return t.OpenOrdersOf(t.All[of].Participant) }

// OpenOrdersOf returns how many orders a participant has open.
func (t *Table) OpenOrdersOf(participant uint16) (open int) {
	for _, number := range t.firms[participant].sessions {
		open += t.All[number].OpenOrders
	}
	return open
}

// RenewShares gives all sessions their whole shares of the client ids, and perhaps of the details.
func (t *Table) RenewShares(details bool) {
	for i := range t.All {
		s := &t.All[i]
		s.before, s.Numbers = s.NextIn, 0
		if details {
			s.Said = 0
		}
	}
}

// Use is what a participant's sessions have used of the tables of client ids, details and former
// OUCH numbers.
type Use struct{ IDs, Details, Numbers uint64 }

// Used returns the Use of a session's participant.
func (t *Table) Used(of uint16) (u Use) {
	for _, number := range t.Siblings(of) {
		s := &t.All[number]
		if !s.IsOUCH() {
			u.IDs += s.Requests()
		}
		u.Details += uint64(s.Said)
		u.Numbers += uint64(s.Numbers)
	}
	return u
}

// Code is the section of the sessions. There are so many participants.
func (t *Table) Code(c *state.Codec, participants int) {
	for i := range state.Each[uint32](c, len(t.All)-1, cap(t.All)-1, "sessions") {
		s := state.Element(c, &t.All, i)
		c.Values(&s.Name, &s.Protocol, &s.Flags, &s.Connected, &s.Participant, &s.Heartbeat, &s.Epoch, &s.NextIn, &s.NextOut)
		if c.Format >= 4 {
			c.Values(&s.Details, &s.Logons, &s.Proof)
		} else {
			s.Logons = s.Epoch
		}
		requests := uint64(0)
		if c.Format >= 6 {
			requests = s.Requests()
			c.Values(&requests, &s.Said)
		}
		if s.Participant == 0 || int(s.Participant) > participants {
			c.Fail("session %d", i)
		} else if c.Reading {
			s.before = s.NextIn - requests
			t.list(uint16(i))
		}
		if c.Format >= 3 {
			t.codeChannels(c, s)
		}
	}
}

// Hash takes the sessions into a rolling hash, with their shares if the rules have those.
func (t *Table) Hash(h uint64, shares bool) uint64 {
	for i := 1; i < len(t.All); i++ {
		s := &t.All[i]
		h = state.HashWords(state.HashBytes(h, []byte(s.Name)), uint64(s.Participant), uint64(s.Protocol)<<8|uint64(s.Flags),
			state.Flag(s.Connected), uint64(s.Epoch), s.NextIn, s.NextOut, uint64(s.OpenOrders),
			uint64(s.Heartbeat)<<32|uint64(s.Details), uint64(s.Logons))
		h = clientid.Hash(h, &s.Proof)
		if shares {
			h = state.HashWords(h, s.Requests(), uint64(s.Said))
		}
		if s.channels != nil { // that counts too: others may have found no room
			h = state.HashWords(h, maxChannels)
		}
		for _, index := range s.usedChannels() {
			h = state.HashWords(h, uint64(index)<<8|state.Flag(s.channels[index].Disabled), s.channels[index].Next)
		}
	}
	return h
}
