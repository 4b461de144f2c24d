package session

import "exchange/book/internal/state"

// maxChannels is how many channels a session of OUCH has: the index is a byte. Channel 0 is the
// session itself. The others are made together, when the session first uses one, and stay.
const maxChannels = 256

// Channel has the lowest number that may be used in it, and whether its orders are refused.
type Channel struct {
	Next     uint64
	Disabled bool
}

// fresh is a channel as it is made. Snapshots and hashes leave such channels out.
var fresh = Channel{Next: 1}

// Channel gives a channel; nil for channel 0, or if the session has used no other so far.
func (s *State) Channel(index uint8) *Channel {
	if index == 0 || s.channels == nil {
		return nil
	}
	return &s.channels[index]
}

// OpenChannels lets a session have channels, if it has none and there is room.
func (t *Table) OpenChannels(s *State) (ok bool) {
	if n := len(t.channels); s.channels == nil && n < cap(t.channels) {
		t.channels = t.channels[:n+1]
		s.channels = &t.channels[n]
		for i := range s.channels {
			s.channels[i] = fresh
		}
	}
	return s.channels != nil
}

// RenewNumbers lets the sessions of OUCH begin at 1 again. Who was refused orders still is.
func (t *Table) RenewNumbers() {
	for i := range t.All {
		s := &t.All[i]
		if s.Protocol == OUCH {
			s.NextIn = 1
		}
		for _, index := range s.usedChannels() {
			s.channels[index].Next = 1
		}
	}
}

// usedChannels lists the channels that are not fresh, rising.
func (s *State) usedChannels() (used []uint8) {
	for i := 1; s.channels != nil && i < maxChannels; i++ {
		if s.channels[i] != fresh {
			used = append(used, uint8(i))
		}
	}
	return used
}

// codeChannels has whether a session has channels, and then those that are used.
func (t *Table) codeChannels(c *state.Codec, s *State) {
	has, used, last := s.channels != nil, s.usedChannels(), uint8(0)
	c.Values(&has)
	if !has {
		return
	} else if s.Protocol != OUCH || !t.OpenChannels(s) {
		c.Fail("session %s cannot have channels, or Limits.Channels allows no more", s.Name)
		return
	}
	for i := range state.Each[uint8](c, len(used), maxChannels, "channels") {
		index := state.Element(c, &used, i-1)
		c.Values(index)
		ch := &s.channels[*index]
		c.Values(&ch.Disabled, &ch.Next)
		if *index <= last || ch.Next == 0 || *ch == fresh {
			c.Fail("channel %d of session %s", *index, s.Name)
		}
		last = *index
	}
}
