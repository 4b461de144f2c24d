package session

import "slices"

// Copy lets a drop-copy session get the copies of its participant again, or no longer.
func (t *Table) Copy(number uint16, gets bool) {
	f := &t.firms[t.All[number].Participant]
	f.drops = slices.DeleteFunc(f.drops, func(n uint16) bool { return n == number })
	if gets && t.All[number].Flags&DropCopy != 0 {
		f.drops, t.drops = insertRising(f.drops, number), true
	}
}

// insertRising keeps a list in the order that it has in a restored table.
func insertRising(list []uint16, number uint16) []uint16 {
	at, _ := slices.BinarySearch(list, number)
	return slices.Insert(list, at, number)
}

// Of lists the sessions of a participant.
func (t *Table) Of(participant uint16) []uint16 { return t.firms[participant].sessions }

// MayBecome tells whether a session's number can go to a session of a protocol. Channels stay with
// a number, and only OUCH has them.
func (s *State) MayBecome(protocol uint8) bool { return s.channels == nil || protocol == OUCH }

// Reuse is Add under the number of a session that has no connection, orders or copies. The count
// of Logons goes on, so that no command of an old connection is taken for one of a new connection.
func (t *Table) Reuse(number uint16, name string, participant uint16, protocol, flags uint8) {
	s := &t.All[number]
	f := &t.firms[s.Participant]
	f.sessions = slices.DeleteFunc(f.sessions, func(n uint16) bool { return n == number })
	for _, index := range s.usedChannels() {
		s.channels[index] = fresh
	}
	*s = State{Name: name, Participant: participant, Protocol: protocol, Flags: flags, NextIn: 1, NextOut: 1, before: 1,
		Logons: s.Logons, Epoch: s.Epoch, channels: s.channels}
	t.firms[participant].sessions = insertRising(t.firms[participant].sessions, number)
	t.Copy(number, true)
}

// TakeNumbers lets a new session of OUCH go on with the UserRefNums of an old one.
func (s *State) TakeNumbers(old *State) {
	s.Expect(old.NextIn)
	s.channels, old.channels = old.channels, s.channels
}
