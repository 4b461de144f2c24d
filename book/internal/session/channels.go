package session

import "exchange/book/internal/state"

// maxChannels is how many channels an OUCH session can have, because a channel's index (UserRefIdx)
// is one byte. Channel 0 uses the session's own fields. The other channels are allocated together
// when the session first uses one of them, and are never freed.
const maxChannels = 256

// Channel is the state of one OUCH channel, which is a separate series of UserRefNums within a
// session. Next is the lowest UserRefNum that the client may still use. If Disabled is true, new
// orders and replacements in the channel are rejected.
type Channel struct {
	Next     uint64
	Disabled bool
}

// initialChannel is the initial state of a channel. Snapshots and hashes leave out channels in this
// state.
var initialChannel = Channel{Next: 1}

// Channel returns the session's OUCH channel with the given index (UserRefIdx). It returns nil for
// index 0, whose state is in the session's own fields. It also returns nil if the session has no
// channels allocated.
func (s *State) Channel(index uint8) *Channel {
	if index == 0 || s.channels == nil {
		return nil
	}
	return &s.channels[index]
}

// NextNumber returns the lowest UserRefNum that an OUCH session may use in a channel.
func (s *State) NextNumber(channel uint8) uint64 {
	if channel == 0 {
		return s.NextIn
	} else if ch := s.Channel(channel); ch != nil {
		return ch.Next
	}
	return 1
}

// OpenChannels allocates channels for a session that has none yet. It returns false if the table
// has no room for them.
func (t *Table) OpenChannels(s *State) (ok bool) {
	if n := len(t.channels); s.channels == nil && n < cap(t.channels) {
		t.channels = t.channels[:n+1]
		s.channels = &t.channels[n]
		for i := range s.channels {
			s.channels[i] = initialChannel
		}
	}
	return s.channels != nil
}

// RenewNumbers resets the next UserRefNum to 1 in every channel of every OUCH session. A disabled
// session or channel stays disabled.
func (t *Table) RenewNumbers() {
	for i := range t.All {
		s := &t.All[i]
		if s.Days != nil {
			s.endDay()
		}
		if s.Protocol == OUCH {
			s.NextIn = 1
		}
		for _, index := range s.usedChannels() {
			s.channels[index].Next = 1
		}
	}
}

// usedChannels returns the indexes of the channels that are not in their initial state, in
// ascending order.
func (s *State) usedChannels() (used []uint8) {
	for i := 1; s.channels != nil && i < maxChannels; i++ {
		if s.channels[i] != initialChannel {
			used = append(used, uint8(i))
		}
	}
	return used
}

// codeChannels writes or reads whether a session has channels, and then each channel that is not in
// its initial state.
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
		if *index <= last || ch.Next == 0 || *ch == initialChannel {
			c.Fail("channel %d of session %s", *index, s.Name)
		}
		last = *index
	}
}
