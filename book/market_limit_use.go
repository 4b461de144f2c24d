package book

import "exchange/book/internal/trades"

// LimitUse says how near the market is to a limit at which it refuses requests.
type LimitUse struct {
	Name       string
	Used, Most int
	// Participant is set for a share of a table. It names the participant that has used the most.
	Participant string
}

// LimitUses returns the use of the participants' shares, and of the limits that no setting raises.
// It takes time in proportion to the count of sessions and participants.
func (m *Market) LimitUses() []LimitUse {
	orders, ids := make([]int, m.NumParticipants()+1), make([]int, m.NumParticipants()+1)
	for number := 1; number < len(m.sessions.All); number++ {
		s := &m.sessions.All[number]
		orders[s.Participant] += s.OpenOrders
		if !s.IsOUCH() {
			ids[s.Participant] += int(min(s.Requests(), uint64(m.ids.Limit)))
		}
	}
	return []LimitUse{
		m.largestShare("share of limits.orders", orders, m.maxOpenOrders-m.Resting()),
		m.largestShare("share of limits.client_ids", ids, m.ids.Left()),
		{Name: "files of client ids", Used: len(m.Forgotten()), Most: MaxForgotten},
		{Name: "trade cancels", Used: len(m.venue.trades.Cancels), Most: trades.MaxCancels},
		{Name: "transfers", Used: m.ledger.lasting.count, Most: maxLastingIDs},
	}
}

// largestShare returns the use of the participant with the most entries in a table. A participant
// is refused when it has as many entries as there are places left, so it can take half of the sum.
// A participant that is alone can take the whole sum.
func (m *Market) largestShare(name string, used []int, left int) LimitUse {
	u := LimitUse{Name: name}
	var sessions []uint16
	for participant, n := range used {
		if n > u.Used {
			u.Used, u.Participant = n, m.Participant(uint16(participant))
			sessions = m.sessions.Of(uint16(participant))
		}
	}
	u.Most = max((u.Used+left)/2, 1)
	if len(sessions) != 0 && m.isAlone(sessions[0]) {
		u.Most = max(u.Used+left, 1)
	}
	return u
}
