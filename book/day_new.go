package book

import (
	"exchange/book/internal/clientid"
	"exchange/book/internal/state"
)

// day is what a market knows of its present day.
type day struct {
	bounds Bounds // zero: none were set
	// began is when it began, ns since the Unix epoch; 0: not known.
	began int64
	// session is the id of the feed's session, streams that of the day on which the sessions'
	// numbers began at 1; empty: the configured one.
	session, streams ClientID
	// next is the id of the session of the day that is to begin when the orders of this one have
	// ended, and reset whether the sessions' numbers begin at 1 then; empty: none.
	next  ClientID
	reset bool
}

// maxFeedSession is the longest id of a feed's session: MoldUDP64 and SoupBinTCP have ten bytes.
const maxFeedSession = 10

// FeedSession returns the id of the feed's session since the last NewDay, empty before the first.
func (m *Market) FeedSession() string { return m.day.session.Text() }

// Streams returns the id of the feed's session on the day on which all sessions' numbers began at
// 1; empty: no NewDay has reset them. The streams of OUCH sessions are named after it.
func (m *Market) Streams() string { return m.day.streams.Text() }

// DayBegan returns when the day began, or when the rules version was raised in it, ns since the
// Unix epoch; 0: not known.
func (m *Market) DayBegan() int64 { return m.day.began }

// nextDay ends the day as far as it has not ended, and opens the next one.
//
//  1. On the feed's old session: the end of market hours with the day's orders.
//  2. The end of system hours, and of messages.
//  3. If it is asked for, every connection is closed, and all sessions' numbers begin at 1.
//  4. The feed's new session, which stands for itself: the start of messages, the instruments, the
//     orders that live on, and the start of system and market hours.
//
// Where many orders end, 1 is done in pieces (order_sweep.go), and the rest when the command
// comes again.
// Where many live on, 4 is (day_carry_over.go). A command that comes again after that changes nothing.
func (m *Market) nextDay() {
	from, d, session := len(m.out), &m.day, textOnly(&m.cmd.ClientID)
	if n := len(session.Text()); !m.rules.hasNewDay() || n == 0 || n > maxFeedSession || session == d.session || d.next != (ClientID{}) && session != d.next {
		return
	}
	if d.next == (ClientID{}) {
		d.next, d.reset = session, m.cmd.Flags&ResetNumbers != 0
		m.schedule.beginNewDay(m.cmd.Code)
		if m.phase != 0 {
			m.pointOfNewDay(EndOfMarketHours)
		}
	}
	if len(m.sweeps.asked) == 0 && (!m.rules.bounded() || len(m.venue.working)+len(m.matching.busy) == 0) {
		if m.rules.copiesExpiriesAtNewDay() {
			from = m.copied // orders may have expired at the start of this command
		}
		m.changeDay(from)
	}
}

// pointOfNewDay is a system event in place of the command.
func (m *Market) pointOfNewDay(code byte) {
	c := m.instead(SystemEvent)
	c.ClientID, c.Flags, c.Code = ClientID{}, 0, code
	m.systemEvent()
}

// changeDay does steps 2 to 4 of nextDay. The reports of the command that have no copies yet begin
// at from.
func (m *Market) changeDay(from int) {
	session, reset := m.day.next, m.day.reset
	m.day.next = ClientID{}
	if m.phase != 0 {
		m.pointOfNewDay(EndOfSystemHours)
		m.pointOfNewDay(EndOfMessages)
	}
	m.day.session, m.day.began = session, m.counters.time
	if reset {
		m.day.streams = session
	}
	if reset || m.schedule.newDay != 0 {
		m.copyReports(from) // they have the numbers of the day that they are of
		m.copied = len(m.out)
		for number := 1; number < len(m.sessions.All); number++ {
			if !m.resetsWithDay(uint16(number)) {
				continue
			}
			m.noteReset(uint16(number))
			if m.asSpecified(uint16(number)) {
				m.endPeriod(uint16(number), session)
			} else {
				m.closeSession(uint16(number), "a new day begins: log on with MsgSeqNum 1", true)
			}
		}
	}
	m.day.reset, m.schedule.newDay = false, 0
	m.counters.feed = 0
	m.opening = opening{busy: true, pass: pass{ladder: beforeFirst}}
	first := len(m.out)
	m.pointOfNewDay(StartOfMessages)
	m.out[first].ClientID = session
	if reset {
		m.out[first].Flags = ResetNumbers
	}
	m.reference.days += state.Flag(m.rules.countsDays())
	m.revisePending()
	for number := 1; number < len(m.ref.Instruments); number++ {
		if in := &m.ref.Instruments[number]; !in.Retired {
			m.announce(uint16(number), MakeClientID(in.Symbol))
		}
	}
	m.openOn()
}

// NextDay returns the id of the feed's session on the day that is to begin when the orders of this
// one have ended; empty: none is.
func (m *Market) NextDay() string { return m.day.next.Text() }

// codeDay is the day's section of a snapshot.
func (m *Market) codeDay(c *state.Codec) {
	d := &m.day
	c.Values(&m.rules, &d.began)
	if m.rules > knownBehaviour {
		c.Fail("it has cluster version %d, this program knows 1 to %d: run the newer program on this replica", m.rules, knownBehaviour)
	}
	codeFeedSession(c, &d.session)
	codeFeedSession(c, &d.streams)
	b := d.bounds
	if c.Format >= 8 {
		b = Bounds{state.Count[uint32](c, b.Orders), state.Count[uint32](c, b.ClientIDs), state.Count[uint32](c, b.PriceNodes)}
	}
	if c.Format != m.rules.snapshotFormat() || b != (Bounds{}) && !b.valid() {
		c.Fail("the day")
	} else if c.Reading {
		d.bounds, m.details.renews = b, m.rules.renewsDetails()
		m.bound()
	}
}

func codeFeedSession(c *state.Codec, id *ClientID) {
	if text := state.Sized[uint8](c, clientid.Bytes(id.raw())); len(text) > maxFeedSession {
		c.Fail("the feed's session %q", text)
	} else if c.Reading {
		copy(id[:], text)
	}
}
