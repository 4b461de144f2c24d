package book

import (
	"strconv"
	"strings"

	"exchange/book/internal/clientid"
	"exchange/book/internal/levels"
)

// From secondDayBehaviour on, the Status of a drop-copy session is about the orders of all sessions
// of its participant.

func (m *Market) asksForParticipant(session uint16) bool {
	return m.rules.answersDropCopyStatus() && m.sessions.All[session].Flags&DropCopy != 0
}

// StatusCost returns what a session's Status of all orders has to go through: so many open orders,
// in so many sessions.
func (m *Market) StatusCost(session uint16) (open, sessions int) {
	if m.asksForParticipant(session) {
		return m.sessions.OpenOrders(session), len(m.sessions.Siblings(session))
	}
	return m.sessions.All[session].OpenOrders, 1
}

// participantsOrder returns the order that the Status of a drop-copy session names. Several
// sessions may have used its client id: then an open order that fits the request comes before one
// that has ended, and a newer order before an older one.
func (m *Market) participantsOrder() (slot uint32, over *clientid.Outcome) {
	c := m.cmd
	fits := func(k levels.Kind, id uint64) bool {
		return !m.cmd.differs(&m.ref, k, id) && (!c.Says(AnyInstrument) || Side(k.Side) == c.Side)
	}
	for _, session := range m.sessions.Siblings(c.Session) {
		open, ended := m.orderOfSibling(session)
		switch o := m.order(open); {
		case open != 0:
			if fits(o.Kind, o.ID) && (slot == 0 || o.ID > m.order(slot).ID) {
				slot = open
			}
		case ended == nil || m.sessions.All[session].IsOUCH(): // most of its orders leave no outcome
		case fits(levels.KindOf(ended.Kind), ended.ID) && (over == nil || ended.ID > over.ID):
			kept := *ended
			over = &kept
		}
	}
	if slot != 0 {
		return slot, nil
	}
	return 0, over
}

// orderOfSibling returns what the command names in another session of its participant.
func (m *Market) orderOfSibling(session uint16) (slot uint32, over *clientid.Outcome) {
	c, id := m.cmd, m.cmd.OrigID
	switch s := &m.sessions.All[session]; {
	case s.Flags&DropCopy != 0:
		return 0, nil
	case c.OrderID() != 0:
		return m.knownByOrderID(session, c.OrderID())
	case s.IsOUCH():
		id = parseChannelID(id.Text())
	}
	slot, over = m.knownIn(session, &id)
	if slot == 0 && over == nil && id[0] > NumberedID {
		over = m.rules.ownOutcome(session, m.past.Outcome(session, id.raw()))
	}
	return slot, over
}

// parseChannelID reads the id of an OUCH order as drop copies write it: NUMBER or CHANNEL/NUMBER.
// Any other text gives the empty id.
func parseChannelID(text string) ClientID {
	channel, number, found := strings.Cut(text, "/")
	if !found {
		channel, number = "0", text
	}
	index, badChannel := strconv.ParseUint(channel, 10, 8)
	n, badNumber := strconv.ParseUint(number, 10, 32)
	if badChannel != nil || badNumber != nil {
		return ClientID{}
	}
	return ChannelID(uint8(index), uint32(n))
}
