package session

import "slices"

// Copy starts or stops the drop copies for the session with the given number. If gets is true, the
// session receives copies of its participant's reports. Copy has no effect unless the session is a
// drop-copy session.
func (t *Table) Copy(number uint16, gets bool) {
	f := &t.firms[t.All[number].Participant]
	f.drops = slices.DeleteFunc(f.drops, func(n uint16) bool { return n == number })
	if gets && t.All[number].Flags&DropCopy != 0 {
		f.drops, t.drops = insertSorted(f.drops, number), true
	}
}

// insertSorted inserts a session number into a sorted list. A restored table has its lists in
// ascending order, so a running table must keep the same order.
func insertSorted(list []uint16, number uint16) []uint16 {
	at, _ := slices.BinarySearch(list, number)
	return slices.Insert(list, at, number)
}

// Of returns the session numbers of a participant's sessions.
func (t *Table) Of(participant uint16) []uint16 { return t.firms[participant].sessions }

// MayBecome reports whether this session's number can be reused for a session with the given
// protocol. The memory for OUCH channels stays with the session number, and only an OUCH session
// may have it.
func (s *State) MayBecome(protocol uint8) bool { return s.channels == nil || protocol == OUCH }

// Reuse is like Add, but gives the new session the number of an old session. The old session must
// have no connection and no open orders, and must not receive drop copies. The counters that
// identify a connection, Logons and Epoch, keep their values. So a late command from an old
// connection cannot be mistaken for a command from a new connection.
func (t *Table) Reuse(number uint16, name string, participant uint16, protocol, flags uint8) {
	s := &t.All[number]
	f := &t.firms[s.Participant]
	f.sessions = slices.DeleteFunc(f.sessions, func(n uint16) bool { return n == number })
	for _, index := range s.usedChannels() {
		s.channels[index] = initialChannel
	}
	*s = State{Name: name, Participant: participant, Protocol: protocol, Flags: flags, NextIn: 1, NextOut: 1, requestBase: 1,
		Logons: s.Logons, Epoch: s.Epoch, channels: s.channels}
	t.firms[participant].sessions = insertSorted(t.firms[participant].sessions, number)
	t.Copy(number, true)
}

// TakeNumbers makes a new OUCH session expect the UserRefNums that an old session expected next. To
// do so for every channel (UserRefIdx), the two sessions swap their tables of channels.
func (s *State) TakeNumbers(old *State) {
	s.Expect(old.NextIn)
	s.channels, old.channels = old.channels, s.channels
	s.Days, old.Days = old.Days, nil
}
