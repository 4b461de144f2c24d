package book

// No participant can fill the book for the others: its share of Limits.Orders is as many open
// orders as there are places left. So one that enters all it can gets half of the places, two get a
// third each, and what is left is always as much as the one with the most orders has. Whoever has
// few notices nothing of that before the book is nearly full. From placesBehaviour on.

// placesLook is after how many commands it is looked again, while the book is more than half full,
// who has the most open orders.
const placesLook = 1 << 12

// placeShares is by participant which sessions it has. most is how many orders one of them had open
// at the command mostAt: what decides which commands are plain, and no part of the state.
type placeShares struct {
	sessions [][]uint16
	most     int
	mostAt   uint64
}

// addToPlaces notes a session's participant.
func (m *Market) addToPlaces(session, participant uint16) {
	for len(m.places.sessions) <= int(participant) {
		m.places.sessions = append(m.places.sessions, nil)
	}
	m.places.sessions[participant] = append(m.places.sessions[participant], session)
}

// openOf is how many orders a participant has open.
func (m *Market) openOf(participant uint16) (open int) {
	if int(participant) < len(m.places.sessions) {
		for _, session := range m.places.sessions[participant] {
			open += m.sessions[session].OpenOrders
		}
	}
	return open
}

// placesUsed tells whether the participant of a session has its share of open orders.
func (m *Market) placesUsed(session uint16) bool {
	resting := int(m.counters.resting)
	left := m.most - resting
	return m.day.behaviour >= placesBehaviour && resting >= left && m.openOf(m.sessions[session].Participant) >= left
}

// placesRoom is how many orders may come to rest before it has to be looked whose they are.
func (m *Market) placesRoom() int {
	resting := int(m.counters.resting)
	left := m.most - resting
	if m.day.behaviour < placesBehaviour {
		return left
	}
	if most := resting; most <= left {
		return (left - most) / 2
	}
	s := &m.places
	if m.counters.index >= s.mostAt+placesLook || s.mostAt == 0 {
		s.most, s.mostAt = 0, m.counters.index
		for participant := range s.sessions {
			s.most = max(s.most, m.openOf(uint16(participant)))
		}
	}
	return (left - s.most - int(m.counters.index-s.mostAt)) / 2
}
