package book

import (
	"exchange/book/internal/clientid"
	"exchange/book/internal/session"
)

// An OUCH session may divide its requests into channels, with the tag UserRefIdx. A request without
// that tag is in channel 0. Each channel has its own UserRefNums, and an order's client order id
// contains its channel.
//
// The next UserRefNum of channel 0 is Session.NextIn. When a session first uses another channel, it
// gets the state for all 255 other channels, and keeps it. At most Limits.Channels sessions can
// have that state. If there is no room, the request is rejected, and its UserRefNum stays unused.

// ChannelAt is the offset of the channel in the ClientID of an OUCH order, right after the
// UserRefNum.
const ChannelAt = clientid.ChannelAt

// ChannelID returns the client order id for a UserRefNum in a channel. All bytes after the channel
// are zero.
func ChannelID(channel uint8, number uint32) ClientID {
	id := NumberID(number)
	id[ChannelAt] = channel
	return id
}

// Channel returns the channel (UserRefIdx) in the client order id of an OUCH order. It returns 0
// for any other id.
func (id *ClientID) Channel() uint8 {
	if id[0] != NumberedID {
		return 0
	}
	return id[ChannelAt]
}

// NextNumber returns the lowest UserRefNum that an OUCH session may use in a channel.
func (m *Market) NextNumber(session uint16, channel uint8) uint64 {
	return m.sessions.All[session].NextNumber(channel)
}

// nextNumber returns a pointer to the next inbound sequence number of the session s. For an OUCH
// command, this is the next UserRefNum of the command's channel.
func (c *Command) nextNumber(s *session.State) *uint64 {
	if c.Protocol == OUCH {
		if ch := s.Channel(c.ClientID.Channel()); ch != nil {
			return &ch.Next
		}
	}
	return &s.NextIn
}

// entryDisabled reports whether order entry is disabled for the whole session s, or for the
// command's channel.
func (c *Command) entryDisabled(s *session.State) bool {
	ch := s.Channel(c.ClientID.Channel())
	return s.Flags&EntryDisabled != 0 || ch != nil && ch.Disabled
}

// disableEntry disables or enables order entry in the command's channel. A command in channel 0
// applies to the whole session.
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
