package book

import (
	"exchange/book/internal/clientid"
	"exchange/book/internal/session"
)

// A session of OUCH may divide its requests into channels: UserRefIdx, 0 if a client names none.
// Each channel has a line of numbers of its own, and an order's id says which it is of. Channel 0's
// line is Session.NextIn, so a session that uses no other is what it always was. Those of the
// others are made 255 at a time, when the session first uses one, and stay: at most Limits.Channels
// sessions have them. What a request says of a channel that there is no room for is Rejected, and
// consumes nothing.

// ChannelAt is where an id that is a number has the channel's index: right behind the number, where
// those of channel 0 have a zero as they always had.
const ChannelAt = clientid.ChannelAt

// ChannelID returns the client id of a number of a channel, with nothing behind it.
func ChannelID(channel uint8, number uint32) ClientID {
	id := NumberID(number)
	id[ChannelAt] = channel
	return id
}

// Channel returns the channel of an id that is a number, 0 of any other.
func (id *ClientID) Channel() uint8 {
	if id[0] != NumberedID {
		return 0
	}
	return id[ChannelAt]
}

// NextNumber returns the lowest number that a session of OUCH may use in a channel.
func (m *Market) NextNumber(session uint16, channel uint8) uint64 {
	s := &m.sessions.All[session]
	if channel == 0 {
		return s.NextIn
	} else if ch := s.Channel(channel); ch != nil {
		return ch.Next
	}
	return 1
}

// nextNumber returns where the number that the command's session is to use next is kept: of an OUCH
// request, in its channel.
func (c *Command) nextNumber(s *session.State) *uint64 {
	if c.Protocol == OUCH {
		if ch := s.Channel(c.ClientID.Channel()); ch != nil {
			return &ch.Next
		}
	}
	return &s.NextIn
}

// entryDisabled reports whether the command's session may enter no orders, or none in the command's
// channel.
func (c *Command) entryDisabled(s *session.State) bool {
	ch := s.Channel(c.ClientID.Channel())
	return s.Flags&EntryDisabled != 0 || ch != nil && ch.Disabled
}

// disableEntry refuses the orders of the command's channel from now on, or takes them again;
// channel 0 stands for the whole session.
func (c *Command) disableEntry(s *session.State, disabled bool) {
	if ch := s.Channel(c.ClientID.Channel()); ch != nil {
		ch.Disabled = disabled
	} else {
		s.Flags &^= EntryDisabled
		if disabled {
			s.Flags |= EntryDisabled
		}
	}
}
