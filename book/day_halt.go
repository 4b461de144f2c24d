package book

// An operator can halt a single instrument or the whole market. When the whole market resumes, the
// instruments that were halted individually stay halted.

// Halted reports whether the whole market is halted.
func (m *Market) Halted() bool { return m.reference.halted }

func (m *Market) tradingAction() {
	c := m.cmd
	switch {
	case c.Code != StateHalted && c.Code != StateTrading:
	case c.Instrument == 0 && m.version.haltsWholeMarket():
		m.haltMarket(c.Code == StateHalted)
	case !m.ref.Has(c.Instrument) || m.ref.Instruments[c.Instrument].Retired:
	case m.reference.halted:
		if c.Code == StateHalted {
			m.ref.Entries[c.Instrument].HaltedWithMarket = false
		}
	case m.ref.Instruments[c.Instrument].State == c.Code:
	case c.Code == StateTrading:
		m.resume(c.Instrument)
	default:
		m.stateWithPriceBand(c.Instrument, StateHalted)
		m.endQuotesIn(c.Instrument, InstrumentHalted)
	}
}

func (m *Market) haltMarket(halt bool) {
	m.reference.halted = halt
	for number := 1; number < len(m.ref.Instruments); number++ {
		switch e := &m.ref.Entries[number]; {
		case halt && m.ref.Instruments[number].State == StateTrading:
			e.HaltedWithMarket = true
			m.stateWithPriceBand(uint16(number), StateHalted)
		case !halt && e.HaltedWithMarket:
			e.HaltedWithMarket = false
			m.resume(uint16(number))
		}
	}
	if halt {
		m.endQuotesIn(0, InstrumentHalted)
	}
}

// tradingState sets an instrument's state to StateTrading or StateHalted, and publishes it together
// with the instrument's phase.
func (m *Market) tradingState(number uint16, state byte) *Event {
	m.ref.Instruments[number].State = state
	e := m.event(TradingStateChanged)
	e.Instrument = number
	e.setTradingState(m.venue.of[number].phase, state == StateHalted)
	m.onOpenFeed(e, feedTradingAction)
	return e
}
