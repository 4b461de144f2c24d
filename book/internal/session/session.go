// Package session keeps the state of FIX, OUCH and REST sessions: their sequence numbers and
// channels, how much of their share of the day's client order ids they have used, and which of them
// get drop copies. Table holds all this, and has its own snapshot section and hash. Package book
// decides which messages a session gets.
package session

import (
	"exchange/book/internal/clientid"
	"exchange/book/internal/state"
	"exchange/book/internal/table"
)

// FIX, OUCH and Web are the values of State.Protocol. Web stands for REST.
const FIX, OUCH, Web = 1, 2, 3

// DropCopy is a bit in State.Flags. A session with this bit gets copies of its participant's
// reports.
const DropCopy uint8 = 1 << 0

// State is the state of one session. book.Session documents the fields from Name to OpenOrders.
type State struct {
	Name                   string
	Participant, Heartbeat uint16
	Protocol, Flags        uint8
	Connected              bool
	// Protected is true if the session has market maker protection. Package book sets it, and the
	// count of open Quotes, after a restore too.
	Protected          bool
	Epoch              uint32
	NextIn, NextOut    uint64
	OpenOrders, Quotes int
	// Details is the number under which package book stores the optional order fields, such as
	// Account, that the session last sent. Said counts how many new sets of such fields were stored
	// for this session today.
	Details, Said uint32
	// Numbers is this session's use of its quota of old UserRefNums, which are kept for replaced
	// OUCH orders. RenewShares resets it.
	Numbers uint32
	// requestBase is the base from which Requests counts: NextIn minus requestBase is the number of
	// requests since the last RenewShares. An order advances NextIn anyway, so it need not update a
	// second counter.
	requestBase uint64
	channels    *[maxChannels]Channel // nil until OpenChannels or TakeNumbers sets it; Reuse keeps it
	// Logons counts the Logon commands that the market has accepted or refused under this session
	// number. An accepted Logon copies the count to Epoch, where it identifies the connection.
	Logons uint32
	// Proof is evidence of a checked password. It comes from the ClientID of an accepted Logon
	// command. With it, a new leader need not check the same password again.
	Proof clientid.ID
	// Days is set for an OUCH session from cluster version 16 on, at the latest by its first login.
	Days *Days
}

// IsFIX reports whether the session uses FIX.
func (s *State) IsFIX() bool { return s.Protocol == FIX }

// IsOUCH reports whether the session uses OUCH.
func (s *State) IsOUCH() bool { return s.Protocol == OUCH }

// IsWeb reports whether the session uses REST.
func (s *State) IsWeb() bool { return s.Protocol == Web }

// Requests returns how many requests the session has made since the last RenewShares. These count
// against its quota of client order ids. The result has no meaning for an OUCH session.
func (s *State) Requests() uint64 { return s.NextIn - s.requestBase }

// NoRequest excludes the last inbound message from the count of Requests.
func (s *State) NoRequest() { s.requestBase++ }

// AddRequest charges one more client order id to the session's quota (see Requests), although no
// message has arrived. It is for the id of an open order that was copied to a new table of ids.
func (s *State) AddRequest() { s.requestBase-- }

// Expect sets the next expected inbound sequence number, without changing the count of Requests.
func (s *State) Expect(next uint64) {
	s.requestBase += next - s.NextIn
	s.NextIn = next
}

// Table holds all sessions.
type Table struct {
	All      []State // indexed by session number; element 0 is not used
	firms    []firm  // indexed by participant number
	drops    bool    // true once any session has been set up to get drop copies
	channels [][maxChannels]Channel
}

// firm lists a participant's session numbers. The field sessions has all of them, and the field
// drops has only those that get drop copies.
type firm struct{ sessions, drops []uint16 }

// NewTable returns an empty table with room for the given numbers of sessions and participants.
// channels is how many OUCH sessions can use channels other than 0.
func NewTable(sessions, participants, channels int) Table {
	return Table{All: table.MakeSparse[State](sessions + 1)[:1], firms: make([]firm, participants+1),
		channels: table.MakeSparse[[maxChannels]Channel](channels)[:0]}
}

// Add adds a session, and returns its session number. It returns 0 if the table is full.
func (t *Table) Add(name string, participant uint16, protocol, flags uint8) uint16 {
	if len(t.All) == cap(t.All) {
		return 0
	}
	t.All = append(t.All, State{Name: name, Participant: participant, Protocol: protocol, Flags: flags,
		NextIn: 1, NextOut: 1, requestBase: 1})
	return t.addToFirm(uint16(len(t.All) - 1))
}

// addToFirm adds a session to its participant's lists, and returns number unchanged.
func (t *Table) addToFirm(number uint16) uint16 {
	f := &t.firms[t.All[number].Participant]
	f.sessions = append(f.sessions, number)
	if t.All[number].Flags&DropCopy != 0 {
		f.drops, t.drops = append(f.drops, number), true
	}
	return number
}

// HasDropCopies reports whether any session may get drop copies. It stays true after Table.Copy has
// stopped the copies for the last such session.
func (t *Table) HasDropCopies() bool { return t.drops }

// DropCopies returns the sessions that get copies of the reports for the given session.
func (t *Table) DropCopies(session uint16) []uint16 { return t.firms[t.All[session].Participant].drops }

// Siblings returns all sessions that belong to the same participant as the given session, including
// that session.
func (t *Table) Siblings(session uint16) []uint16 {
	return t.firms[t.All[session].Participant].sessions
}

// OpenOrders returns how many open orders the given session's participant has, in all its sessions.
func (t *Table) OpenOrders(session uint16) int { return t.OpenOrdersOf(t.All[session].Participant) }

// OpenOrdersOf returns how many orders a participant has open.
func (t *Table) OpenOrdersOf(participant uint16) (open int) {
	for _, number := range t.firms[participant].sessions {
		open += t.All[number].OpenOrders
	}
	return open
}

// RenewShares resets each session's count of used client order ids, so that it has its whole quota
// again. If details is true, it also resets State.Said, the count of stored sets of optional order
// fields.
func (t *Table) RenewShares(details bool) {
	for i := range t.All {
		s := &t.All[i]
		s.requestBase, s.Numbers = s.NextIn, 0
		if details {
			s.Said = 0
		}
	}
}

// Use is how much a participant's sessions have used of three shared tables: the client order ids,
// the optional fields of orders, and the UserRefNums of replaced OUCH orders.
type Use struct{ IDs, Details, Numbers uint64 }

// Used returns the total Use of the participant that a session belongs to.
func (t *Table) Used(session uint16) (u Use) {
	for _, number := range t.Siblings(session) {
		s := &t.All[number]
		if !s.IsOUCH() {
			u.IDs += s.Requests()
		}
		u.Details += uint64(s.Said)
		u.Numbers += uint64(s.Numbers)
	}
	return u
}

// Code writes or reads the snapshot section of the sessions. participants is the highest valid
// participant number.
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
			s.requestBase = s.NextIn - requests
			t.addToFirm(uint16(i))
		}
		if c.Format >= 3 {
			t.codeChannels(c, s)
		}
	}
}

// Hash adds the sessions to the rolling hash h. If shares is true, it includes each session's use
// of its quotas (State.Requests and State.Said). Older cluster versions do not hash these.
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
		// Hash allocated channels even if they are unused: they leave fewer for other sessions.
		if s.channels != nil {
			h = state.HashWords(h, maxChannels)
		}
		for _, index := range s.usedChannels() {
			h = state.HashWords(h, uint64(index)<<8|state.Flag(s.channels[index].Disabled), s.channels[index].Next)
		}
	}
	return h
}
