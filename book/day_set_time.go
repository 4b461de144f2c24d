package book

// The market's time is that of its latest command. Only the command SetTime takes it back, after
// wrong clocks have moved it ahead. Orders, trades and balances keep the times that they have.

// setsTime is the Code of the Tick of SetTime.
const setsTime = 'T'

// SetTime returns the command whose Time becomes the market's time, even if that is earlier. It
// needs TurnsBehaviour.
func SetTime() Command { return Command{Kind: Tick, Code: setsTime} }

// SetsTime reports whether a command is that of SetTime.
func SetsTime(c *Command) bool { return c.Kind == Tick && c.Code == setsTime }

// setTime takes the time back. A timer keeps the time that it has left, and nothing that has
// happened stays in the future.
func (m *Market) setTime() {
	now := m.cmd.Time
	back := m.counters.time - now
	if back <= 0 || now <= 0 || !m.rules.setsTimeBack() {
		return
	}
	m.counters.time = now
	shift := func(timer *int64) {
		if *timer != 0 {
			*timer = max(*timer-back, 1)
		}
	}
	limit := func(past *int64) { *past = min(*past, now) }

	// The day's beginning always changes. So a reader of the journal knows that the time was not
	// set back between two snapshots that have the same one.
	m.day.began = min(m.day.began+1, now)
	limit(&m.schedule.since)
	limit(&m.capture.horizon.earlier)
	limit(&m.capture.horizon.cancel)
	shift(&m.outage.heldUntil)
	for _, v := range m.venue.of {
		shift(&v.endsAt)
		limit(&v.indicatedAt)
		if v.origin != fromCalendar && v.point > now { // it holds until the calendar's next point
			v.point, v.origin = now, fromSetTime
		}
	}
	for i := range m.matching.costly {
		shift(&m.matching.costly[i].until)
	}
	for i := range m.outage.leftAt {
		limit(&m.outage.leftAt[i])
	}
	for number := 1; number <= m.NumSessions(); number++ {
		limit(&m.gateways.links[number].challengedAt)
		period := &m.delivery.periods[number]
		limit(&period.resetAt)
		limit(&period.refusedAt)
		limit(&period.began)
	}
}
