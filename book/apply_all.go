package book

import "unsafe"

// fewestEvents is the room that ApplyAll makes if it is given none.
const fewestEvents = 12

// ApplyAll applies the commands in order, as Apply does. After each one it calls then with the
// command and its events. out is the buffer for events; it is returned, perhaps larger. The
// commands must not change meanwhile.
func (m *Market) ApplyAll(commands []Command, out []Event, then func(*Command, []Event)) []Event {
	if len(commands) == 1 && cap(out) >= 2 && m.usesAssembly() {
		m.eventsGoTo(out)
		if did := stepAVX(m, &commands[0], 0); did != done {
			m.finishOne(m.behind.command, did, then)
		} else {
			then(m.behind.command, m.firstEvent())
		}
		if m.behind.command != nil { // or then has asked for the hash
			catchUpAVX(m)
		}
		return m.eventBuffer()
	}
	return m.applyAll(commands, out, then, m.counters.resting >= aheadFrom && len(commands) >= aheadFewest)
}

func (m *Market) applyAll(commands []Command, out []Event, then func(*Command, []Event), large bool) []Event {
	if cap(out) < 2 {
		out = make([]Event, fewestEvents)
	}
	m.eventsGoTo(out)
	switch {
	case !m.usesAssembly():
		for i := range commands {
			if large {
				m.lookAhead(commands, i)
			}
			m.finishOne(&commands[i], m.step(&commands[i], m.behind.first), then)
		}
	case large:
		m.applyMany(commands, then)
	case m.counters.resting < foreseeFrom:
		m.applyEach(commands, then)
	default:
		for len(commands) > 0 {
			n := min(len(commands), aheadRing)
			m.applyFew(commands[:n], then)
			commands = commands[n:]
		}
	}
	m.catchUp()
	return m.eventBuffer()
}

// applyEach applies commands without a look ahead. This loop and the next two have few variables:
// each store that one spills takes the place of a command's.
func (m *Market) applyEach(commands []Command, then func(*Command, []Event)) {
	for i := range commands {
		if did := stepAVX(m, &commands[i], 0); did != done {
			m.finishOne(m.behind.command, did, then)
		} else {
			then(m.behind.command, m.firstEvent())
		}
	}
}

// applyFew applies up to aheadRing commands to a small market.
func (m *Market) applyFew(commands []Command, then func(*Command, []Event)) {
	foreseeNamedAVX(m, commands)
	for i := range commands {
		if did := stepAVX(m, &commands[i], m.ahead[uint(i)%aheadRing].hash); did != done {
			m.finishOne(m.behind.command, did, then)
		} else {
			then(m.behind.command, m.firstEvent())
		}
	}
}

// applyMany applies commands to a large market, as lookAhead has it.
func (m *Market) applyMany(commands []Command, then func(*Command, []Event)) {
	for at := range uint(aheadIDs) {
		m.lookAheadAt(commands, at)
	}
	for i := range commands {
		if at := uint(i) + aheadIDs; lookAheadAVX(m, unsafe.SliceData(commands), uint(len(commands)), at) {
			m.foreseeIDs(&commands[at], &m.ahead[at%aheadRing])
		}
		if did := stepAVX(m, &commands[i], m.ahead[uint(i)%aheadRing].hash); did != done {
			m.finishOne(m.behind.command, did, then)
		} else {
			then(m.behind.command, m.firstEvent())
		}
	}
}

// eventsGoTo says where stepAVX writes the events of each command. There is room for one at least.
func (m *Market) eventsGoTo(out []Event) {
	m.behind.first, m.eventRoom = unsafe.SliceData(out), uint32(cap(out))
}

func (m *Market) eventBuffer() []Event { return unsafe.Slice(m.behind.first, m.eventRoom) }
func (m *Market) firstEvent() []Event  { return (*[1]Event)(unsafe.Pointer(m.behind.first))[:] }

// finishOne does what a step of ApplyAll has left of a command.
func (m *Market) finishOne(c *Command, did int, then func(*Command, []Event)) {
	if uint8(did) == crossed && uint32(did>>slotShift) == 0 { // nothing is left of it
		m.behind.count = did >> countShift
		then(c, unsafe.Slice(m.behind.first, did>>countShift))
		return
	}
	m.behind.command = nil // its events are not complete
	events := m.finishStep(c, m.eventBuffer()[:0], did)
	m.eventsGoTo(events)
	m.behind.command, m.behind.count = c, len(events)
	then(c, events)
}

// step is stepAVX in so many words.
func (m *Market) step(c *Command, e *Event) int {
	m.catchUp()
	m.begin(c)
	if m.counters.index <= m.until && c.Protocol != OUCH { // general has its fast paths
		return m.inWords(c, e)
	}
	return 0
}
