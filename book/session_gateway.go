package book

import (
	"exchange/book/internal/session"
	"exchange/book/internal/state"
	"exchange/internal/planted"
)

// A gateway is a replica that takes clients' connections and passes their commands to the leader,
// in a command stream. The market keeps how far the log has each stream, so that the next leader
// reads on from there, and at which gateway each session is connected.
//
// A gateway decides between two connections of its own. Between two gateways the market decides.
// In OUCH the later login wins. In FIX a living connection keeps its session:
//
//  1. The Logon changes nothing, and the session is sent a TestRequest. A CommandDropped with the
//     Code SessionInUse asks the new gateway to repeat the Logon.
//  2. If the old connection has sent a message since, the repeated Logon is refused with a Logout.
//  3. If it has sent none for challengeTimeout, the Logon is taken. So it is at once if the old
//     gateway has closed, or the leader has found it silent, or the old client has logged out.
//
// The answer to a Logon names its gateway. The old connection ends when it sees that answer.

const (
	// GatewayBehaviour is the first version of the rules that has gateways.
	GatewayBehaviour = ReferenceBehaviour
	// MaxGateway is the highest id of a gateway; the lowest is 1.
	MaxGateway = 16

	challengeTimeout = second
)

// The Codes of a Gateway command.
const (
	// GatewayOpens begins a stream. Sessions that were connected at the gateway have none any more.
	GatewayOpens = 'O'
	// GatewayAdopts is GatewayOpens for a leader that has served its clients without a stream: all
	// connected sessions without a gateway become its own.
	GatewayAdopts = 'A'
	// GatewayCloses ends a stream. Its sessions stay Connected, without a gateway.
	GatewayCloses = 'C'
	// GatewayAdvances says how far the commands before it take the stream.
	GatewayAdvances = 'P'
	// GatewayChecks and GatewayChecked enclose the time in which the gateway checks a logon of
	// Session. They are for the other gateways, and change nothing.
	GatewayChecks, GatewayChecked = 'L', 'E'
)

const (
	// SessionInUse is the Code of a CommandDropped for a Logon that has to be repeated, and the
	// Code of the repeated Logon.
	SessionInUse = 'U'
	// ForRival is the Reason of a Logout that refuses a second connection of a session. The
	// session's own connection fills its sequence number over.
	ForRival Reason = 1
	// RivalAnswered is the text of that Logout.
	RivalAnswered = "the session is in use: its other connection has answered"
)

// GatewayStream is how far the log has a gateway's stream of commands. The market gives Number and
// Offset no meaning.
type GatewayStream struct {
	Number, Offset uint64
	Open           bool
}

type gateways struct {
	streams [MaxGateway + 1]GatewayStream
	links   []link // by session
}

// link is where a session is connected.
type link struct {
	gateway uint16 // 0: nowhere, or at a leader without a stream, or at a gateway that has closed
	// firstEpoch is that of the Logon by which the session last came to a gateway.
	firstEpoch uint32
	// challengedAt is when a rival had a TestRequest sent; 0: none has. nextIn was expected then.
	challengedAt int64
	nextIn       uint64
}

// GatewayStream returns the newest stream of a gateway.
func (m *Market) GatewayStream(gateway int) GatewayStream { return m.gateways.streams[gateway] }

// HasGateways reports whether any gateway is open.
func (m *Market) HasGateways() bool {
	for _, s := range m.gateways.streams {
		if s.Open {
			return true
		}
	}
	return false
}

// GatewayOf returns the gateway at which a session is connected; 0: none.
func (m *Market) GatewayOf(session uint16) int { return int(m.gateways.links[session].gateway) }

// gateway applies a Gateway command.
func (m *Market) gateway() {
	c, id := m.cmd, m.cmd.Gateway()
	if !m.rules.hasGateways() || id == 0 || id > MaxGateway {
		return
	}
	switch stream := &m.gateways.streams[id]; c.Code {
	case GatewayAdvances:
		stream.Offset = c.gatewayStream().Offset
	case GatewayOpens, GatewayAdopts, GatewayCloses:
		*stream = c.gatewayStream()
		m.moveSessions(uint16(id), c.Code == GatewayAdopts)
	}
}

// moveSessions takes the sessions away from a gateway, and perhaps gives it all that have none.
func (m *Market) moveSessions(gateway uint16, adopts bool) {
	for number := 1; number < len(m.sessions.All); number++ {
		s, l := &m.sessions.All[number], &m.gateways.links[number]
		if l.gateway == gateway {
			l.gateway = 0
			if l.unanswered(s) {
				m.sessionClosed(uint16(number), s.Epoch) // the rival repeats its Logon at once
			}
		} else if adopts && s.Connected && l.gateway == 0 {
			l.gateway = gateway
		}
	}
}

func (l *link) unanswered(s *session.State) bool { return l.challengedAt != 0 && l.nextIn == s.NextIn }

// logon applies a Logon, unless the session's connection at another gateway keeps it out.
func (m *Market) logon() {
	c, s := m.cmd, m.sessionOf()
	if s == nil {
		return
	}
	at := uint16(c.Gateway())
	if at == 0 || at > MaxGateway || !m.gateways.streams[at].Open {
		m.takeLogon(s)
		return
	}
	l, first, epoch := &m.gateways.links[c.Session], len(m.out), s.Epoch
	if s.IsOUCH() || l.gateway == 0 || l.gateway == at || !m.contest(s, l) {
		m.takeLogon(s)
	}
	if s.Connected && s.Epoch != epoch {
		if l.gateway != at {
			l.gateway, l.firstEpoch = at, s.Epoch
		}
		l.challengedAt, l.nextIn = 0, 0
	}
	for i := first; i < len(m.out); i++ {
		if e := &m.out[i]; e.Kind == CommandDropped || e.Kind == SessionMessageSent && (e.Code == MsgLogon || e.Code == MsgLogout) {
			e.setGateway(c.Gateway())
		}
	}
}

// contest answers a FIX Logon for a session that is connected at another gateway. It reports
// whether that connection keeps the session for now.
func (m *Market) contest(s *session.State, l *link) (keeps bool) {
	c, code := m.cmd, byte(SessionInUse)
	// A loaded gateway is silent now and then, so only a client that continues the numbers is
	// believed at once.
	silent := c.findsSilent(s.Epoch) && c.InSeq >= s.NextIn && c.Flags&ResetNumbers == 0
	switch {
	case c.Epoch != 0: // a reset inside a connection that has been replaced
		code = 0
	case silent, s.Flags&LoggedOut != 0, planted.Bug("a Logon elsewhere ends a living session"),
		l.unanswered(s) && m.counters.time-l.challengedAt >= challengeTimeout:
		return false
	case l.unanswered(s):
	case l.challengedAt != 0 && c.Code == SessionInUse:
		e := m.logOut(c.Session, []byte(RivalAnswered))
		e.Reason, e.InSeq = ForRival, c.InSeq
		return true
	default:
		l.challengedAt, l.nextIn = max(m.counters.time, 1), s.NextIn
		e := m.event(SessionMessageSent)
		e.Code = MsgTestRequest
		e.setText([]byte("TEST"))
		m.send(e, c.Session)
	}
	e := m.event(CommandDropped)
	e.Code, e.Session, e.Epoch, e.InSeq = code, c.Session, c.Epoch, c.InSeq
	e.setNextInbound(s.NextIn)
	return true
}

// unlink notes that a session's connection has ended.
func (g *gateways) unlink(session uint16) {
	g.links[session] = link{firstEpoch: g.links[session].firstEpoch}
}

// hasMoved reports whether the command is of a connection whose session has gone to another
// gateway. That connection needs no CommandDropped, and a flood of them would cut the new one.
func (g *gateways) hasMoved(c *Command) bool { return c.Epoch < g.links[c.Session].firstEpoch }

// code is the section of the gateways. It is empty until a gateway has opened.
func (g *gateways) code(c *state.Codec, sessions int) {
	for id := 1; id <= MaxGateway; id++ {
		s := &g.streams[id]
		c.Values(&s.Number, &s.Offset, &s.Open)
	}
	for number := range state.Each[uint16](c, sessions, sessions, "sessions at gateways") {
		l := &g.links[number]
		c.Values(&l.gateway, &l.firstEpoch, &l.challengedAt, &l.nextIn)
		if l.gateway > MaxGateway {
			c.Fail("session %d is at gateway %d", number, l.gateway)
		}
	}
}

func (g *gateways) empty() bool { return g.streams == [MaxGateway + 1]GatewayStream{} }
