package connect

import "exchange/book"

// open makes the program's session, and restores the saved state.
func (p *program) open() {
	var restore func([]byte) error
	if p.plan.protocol == book.FIX {
		s := NewFIX(Options{Credentials: Credentials{Sender: "OWN", Target: "EX"}, OnReceived: p.onReceived,
			AdoptNumbers: p.adopts, SentMessages: storeSize, HeartBtInt: p.heartbeat})
		p.protocol, p.fix, restore = s.protocol, s.Initiator, s.Initiator.RestoreState
	} else {
		s := NewOUCH(Options{Number: 1, OnReport: p.onReport, OnSessionEnd: p.onSessionEnd})
		p.protocol, p.ouch, restore = s.protocol, s.Initiator, s.Initiator.RestoreState
	}
	if p.state == nil {
		return
	}
	if err := restore(p.state); err != nil {
		p.fault("the state does not load: %v", err)
	}
}

func (p *program) appendState() []byte { return p.protocol.AppendState(nil) }

func (v *venue) DayNumber() uint64 { return v.market.DayNumber() }
