package book

import (
	"slices"
	"strconv"
	"strings"

	"exchange/book/internal/session"
	"exchange/book/internal/state"
	"exchange/internal/planted"
)

// A session is retired when it is removed, when its participant is, or when its name gets a new
// number:
//
//  1. Its new orders and its Logons are refused.
//  2. Its orders end in pieces (order_sweep.go), with reports and drop copies.
//  3. It is closed: its connection ends, and it gets no further copies.
//
// A name that comes back with the same participant gets its number back, with its sequence numbers
// and undelivered reports. With another participant it gets a new number, so that no report and no
// order of the old participant can be asked for.

// ParticipantSpec is a participant as a record gives it. Participants with the same Group, if that
// is not empty, count as one for self-trade prevention.
type ParticipantSpec struct {
	Name  string `record:"name"`
	Group string `record:"group"`
}

// ParticipantEntry is all that the market knows of a participant's number. Retired: it was removed.
type ParticipantEntry struct {
	ParticipantSpec
	Retired bool
	// Replaced: it was removed, and its name has gone to a new person under another number.
	Replaced bool
}

// ParticipantEntry returns the entry of a number from 1 to NumParticipants.
func (m *Market) ParticipantEntry(number uint16) ParticipantEntry {
	p := &m.ref.Participants[number]
	return ParticipantEntry{ParticipantSpec{m.Participant(number), p.Label}, p.Retired, p.Replaced}
}

// ParticipantChange is the Record that adds, changes or removes a participant. Its sessions are
// removed with it.
type ParticipantChange struct {
	ParticipantSpec
	Op Op `record:"op"`
	// SameCustomer brings a removed participant back, with its balances and its history. Without it
	// the name goes to a new person (reference_persons.go). It needs TurnsBehaviour.
	SameCustomer bool `record:"same_customer"`
}

func (r ParticipantChange) check(m *Market) (p Preview) {
	number, exists := m.ref.ByName(r.Name)
	p.Reason = r.Op.rejectReason(exists)
	switch {
	case r.SameCustomer && !m.rules.knowsPersons():
		p.Reason = UnknownRecord
	case p.Reason != NoReason:
	case r.Op == OpRemove && m.venue.paysFeesTo(number):
		p.Reason = GetsFees
	case r.Op == OpRemove:
		p.Orders = m.sessions.OpenOrdersOf(number)
	case !exists && !isName(r.Name) || !isWord(r.Group, MaxName):
		p.Reason = NameInvalid
	default:
		p.Reason = r.admissionReason(m)
	}
	return p
}

// unusedParticipant returns the number of a removed participant that nothing refers to; 0: none.
func (m *Market) unusedParticipant() uint16 {
	inGroup := make([]bool, len(m.ref.Participants))
	for number := len(m.ref.Participants) - 1; number > 0; number-- {
		p := &m.ref.Participants[number]
		if p.Retired && !inGroup[number] && m.isForgotten(uint16(number)) && len(m.Balances(uint16(number))) == 0 {
			return uint16(number)
		}
		inGroup[p.Group] = true // the group's number is not above a member's
	}
	return 0
}

func (r ParticipantChange) apply(m *Market) Reason {
	number := m.ref.LastParticipant(r.Name)
	before := m.ParticipantEntry(number)
	if r.needsNumber(m, number) {
		number = m.addPerson(MakeClientID(r.Name), number)
	}
	p := &m.ref.Participants[number]
	p.Retired = r.Op == OpRemove
	if !p.Retired {
		p.Label = r.Group
	}
	if m.ParticipantEntry(number) != before {
		m.changed(OfParticipant, number, r.Name)
	}
	if p.Retired {
		m.removeAPIKeys(r.Name)
		m.ledger.accounts[number].ParticipantLimits = ParticipantLimits{}
		m.ledger.accounts[number].terms = AccountTerms{}
		m.retire(sweep{whose: ofParticipant, of: number, why: ParticipantRemoved})
	}
	return NoReason
}

// SessionSpec is a session of FIX or OUCH as a record gives it.
type SessionSpec struct {
	// Name is "SENDER>TARGET" for FIX, and the user name for OUCH.
	Name        string   `record:"name"`
	Protocol    Protocol `record:"protocol"`
	Participant string   `record:"participant"`
	// Flags are of CancelOnDisconnect, MayReset and DropCopy.
	Flags uint8 `record:"flags"`
	// Reset is as in ResetRule.
	Reset string `record:"reset"`
	// Settings are the gateways': the market does not interpret them. They are empty only in a
	// session that AddSession has added, and no record has completed.
	Settings string `record:"settings"`
}

const specFlags = SessionSettings | DropCopy

// SessionEntry is all that the market knows of a session's number, besides its Session. Retired: it
// was removed, or its name has another number.
type SessionEntry struct {
	SessionSpec
	Retired bool
}

// SessionEntry returns the entry of a number from 1 to NumSessions.
func (m *Market) SessionEntry(number uint16) SessionEntry {
	s, e := &m.sessions.All[number], &m.reference.sessions[number]
	return SessionEntry{SessionSpec{s.Name, Protocol(s.Protocol), m.Participant(s.Participant), s.Flags & specFlags,
		m.ResetRule(number), e.settings}, m.SessionRetired(number)}
}

// SessionRetired returns the Retired of SessionEntry, for a caller that needs nothing else.
func (m *Market) SessionRetired(number uint16) bool {
	return m.reference.sessions[number].retired != NoReason
}

// sessionEntry is what ReferenceBehaviour adds to a session.
type sessionEntry struct {
	settings, reset string
	sum             uint64 // the hash of both
	// retired is why it is; day is when, as reference.days.
	retired Reason
	day     uint64
	// closed: step 3 is done. replaced: its name has a newer number.
	closed, replaced bool
}

func (e *sessionEntry) set(settings, reset string) {
	e.settings, e.reset, e.sum = settings, reset, 0
	if settings != "" {
		e.sum = state.HashTexts(state.Seed, settings, reset)
	}
}

func (e *sessionEntry) code(c *state.Codec) {
	c.Values(&e.reset, &e.retired, &e.day, &e.closed, &e.replaced)
	c.LongText(&e.settings)
	if c.Reading {
		e.set(e.settings, e.reset)
	}
}

func (e *sessionEntry) hash(h uint64) uint64 {
	return state.HashWords(h, e.sum, e.day, uint64(e.retired)<<2|state.Flag(e.closed)<<1|state.Flag(e.replaced))
}

// sessionNamed finds the number of a session that is not retired.
func (r *reference) sessionNamed(name string) (uint16, bool) {
	if number := r.named[name]; number != 0 && r.sessions[number].retired == NoReason {
		return number, true
	}
	return 0, false
}

// noteSession lets a session be found by its name.
func (r *reference) noteSession(sessions *session.Table, number uint16) {
	s := &sessions.All[number]
	if s.IsWeb() {
		return
	}
	r.named[s.Name] = number
	if s.IsOUCH() && r.sessions[number].retired == NoReason {
		r.accounts[strings.ToUpper(s.Name)] = number
	}
}

// reindex derives what a snapshot leaves out of the reference data.
func (m *Market) reindex() {
	m.ref.Reindex()
	for number := 1; number < len(m.sessions.All); number++ {
		e := &m.reference.sessions[number]
		if !e.replaced {
			m.reference.noteSession(&m.sessions, uint16(number))
		}
		if e.closed {
			m.sessions.Copy(uint16(number), false)
		}
	}
}

// SessionChange is the Record that adds, changes or removes a session.
type SessionChange struct {
	SessionSpec
	Op Op `record:"op"`
}

// keeps reports whether the session can go on under a number.
func (r *SessionChange) keeps(m *Market, number uint16) bool {
	s := &m.sessions.All[number]
	return number != 0 && Protocol(s.Protocol) == r.Protocol && s.Flags&DropCopy == r.Flags&DropCopy &&
		s.Participant == m.ref.LastParticipant(r.Participant)
}

func (r SessionChange) check(m *Market) Preview {
	number, exists := m.reference.sessionNamed(r.Name)
	_, hasParticipant := m.ref.ByName(r.Participant)
	s, why := &m.sessions.All[number], r.Op.rejectReason(exists)
	switch {
	case why != NoReason:
	case r.Op == OpRemove:
		return Preview{Orders: s.OpenOrders}
	case !exists && !isName(r.Name):
		why = NameInvalid
	case r.Protocol != FIX && r.Protocol != OUCH || r.Flags&^specFlags != 0 || !slices.Contains(resetRules, r.Reset) ||
		r.Protocol == OUCH && r.Flags&DropCopy != 0 || r.Settings == "" || len(r.Settings) > MaxSettings:
		why = SettingsInvalid
	case exists && Protocol(s.Protocol) != r.Protocol,
		!exists && r.Protocol == OUCH && m.reference.accounts[strings.ToUpper(r.Name)] != 0:
		why = NameTaken
	case !hasParticipant:
		why = UnknownParticipant
	case r.keeps(m, m.reference.named[r.Name]):
	case m.NumSessions() >= m.limits.Sessions && m.reference.unusedSession(&m.sessions, r.Protocol) == 0:
		why = SessionsFull
	default:
		return Preview{Orders: s.OpenOrders}
	}
	return Preview{Reason: why}
}

// daysRetired is after how many new days the market has forgotten the client ids of a retired
// session (clientid.Past).
const daysRetired = 8

// unusedSession returns the number that has been retired longest, if that is long enough; 0: none.
func (r *reference) unusedSession(sessions *session.Table, protocol Protocol) (oldest uint16) {
	all := r.sessions
	for number := range all {
		if e := &all[number]; e.closed && r.days-e.day >= daysRetired &&
			sessions.All[number].MayBecome(uint8(protocol)) && (oldest == 0 || e.day < all[oldest].day) {
			oldest = uint16(number)
		}
	}
	return oldest
}

func (r SessionChange) apply(m *Market) Reason {
	number := m.reference.named[r.Name]
	if r.Op == OpRemove {
		m.retire(sweep{whose: ofSession, of: number, why: SessionRemoved})
		return NoReason
	}
	before := m.SessionEntry(number)
	if !r.keeps(m, number) {
		number = m.renumber(&r.SessionSpec, number)
	}
	s, e := &m.sessions.All[number], &m.reference.sessions[number]
	if e.retired != NoReason && m.rules.closesReaddedSession() {
		// The name is back before its orders have ended. The old client must not go on under it.
		m.closeSession(number, e.retired.String(), false)
	}
	s.Flags = s.Flags&^specFlags | r.Flags
	*e = sessionEntry{}
	e.set(r.Settings, r.Reset)
	m.sessions.Copy(number, true)
	m.reference.noteSession(&m.sessions, number)
	if m.SessionEntry(number) != before {
		m.changed(OfSession, number, r.Name)
	}
	return NoReason
}

// renumber gives a name a new number, and retires the old one; 0: it has none.
func (m *Market) renumber(spec *SessionSpec, old uint16) (number uint16) {
	if e := &m.reference.sessions[old]; old != 0 {
		e.replaced = true
		if e.closed {
			m.dropUndelivered(old)
		} else if e.retired == NoReason {
			m.retire(sweep{whose: ofSession, of: old, why: SessionMoved})
		}
	}
	participant, _ := m.ref.ByName(spec.Participant)
	was, wasPeriod, flags := m.sessions.All[old], m.delivery.periods[old], spec.Flags
	if Protocol(was.Protocol) == spec.Protocol {
		flags |= was.Flags & EntryDisabled
	}
	number = m.reference.newSession(&m.sessions, spec.Name, participant, spec.Protocol, flags)
	reused := number == 0
	if reused {
		number = m.reference.unusedSession(&m.sessions, spec.Protocol)
		if name := m.sessions.All[number].Name; m.reference.named[name] == number {
			delete(m.reference.named, name)
		}
		m.dropUndelivered(number)
		m.delivery.periods[number] = period{}
		m.capture.forget(number)
		if m.rules.clearsReusedBlotter() {
			m.blotters.clear(number)
		}
		m.sessions.Reuse(number, spec.Name, participant, uint8(spec.Protocol), flags)
	}
	m.sessionAdded(number, MakeClientID(spec.Name))
	// To a client the new number is a reset: what it sent before must not be carried out again.
	s, st := &m.sessions.All[number], &m.delivery.periods[number]
	if s.IsFIX() && was.IsFIX() {
		st.oldFirst, st.oldLast = wasPeriod.oldFirst, wasPeriod.oldLast
		s.Expect(was.NextIn)
	}
	if old != 0 || reused {
		m.noteReset(number)
		s.Expect(1)
		if s.IsOUCH() {
			m.endPeriod(number, MakeClientID("N"+strconv.FormatUint(m.reference.changes%1e9, 10)))
		}
	}
	if s.IsOUCH() {
		if was.IsOUCH() && old != number {
			s.TakeNumbers(&m.sessions.All[old])
		}
		m.tellDaySoFar(number)
	}
	return number
}

// newSession adds a session under the next number; 0: there is none.
func (r *reference) newSession(sessions *session.Table, name string, participant uint16, protocol Protocol, flags uint8) uint16 {
	number := sessions.Add(name, participant, uint8(protocol), flags)
	if number != 0 {
		r.sessions = append(r.sessions, sessionEntry{})
	}
	return number
}

func (m *Market) sessionAdded(number uint16, name ClientID) {
	e := m.event(SessionAdded)
	e.Session, e.ClientID, e.Flags = number, name, m.sessions.All[number].Flags
}

// sessionsOf lists the sessions whose orders a sweep of a session or a participant means.
func (m *Market) sessionsOf(s *sweep) []uint16 {
	if s.whose == ofSession {
		return []uint16{s.of}
	}
	return m.sessions.Of(s.of)
}

// retire does step 1 for the sessions of a sweep, and begins step 2.
func (m *Market) retire(s sweep) {
	open := 0
	for _, number := range m.sessionsOf(&s) {
		session, e := &m.sessions.All[number], &m.reference.sessions[number]
		open += session.OpenOrders
		if e.retired != NoReason {
			continue
		}
		e.retired, e.day = s.why, m.reference.days
		e.set("", "")
		if upper := strings.ToUpper(session.Name); m.reference.accounts[upper] == number {
			delete(m.reference.accounts, upper)
		}
		m.changed(OfSession, number, session.Name)
	}
	if open > 0 && !(planted.Bug("a moved session keeps its orders") && s.why == SessionMoved) {
		m.sweep(s)
	} else {
		m.closeRetired(&s)
	}
}

// closeRetired does step 3 when a sweep has ended.
func (m *Market) closeRetired(s *sweep) {
	if s.why != SessionRemoved && s.why != SessionMoved && s.why != ParticipantRemoved {
		return
	}
	m.copyReports(m.copied) // a drop copy gets the cancels before its Logout
	m.copied = len(m.out)
	for _, number := range m.sessionsOf(s) {
		e := &m.reference.sessions[number]
		if e.retired == NoReason || e.closed || m.sessions.All[number].OpenOrders > 0 {
			continue
		}
		e.closed = true
		session := &m.sessions.All[number]
		toldByEvent := session.Connected && session.IsOUCH() // OUCH has no Logout with a text
		m.closeSession(number, e.retired.String(), false)
		if toldByEvent {
			closed := &m.out[len(m.out)-1]
			closed.Reason = e.retired
			closed.setLastOutbound(session.NextOut - 1)
		}
		m.sessions.Copy(number, false)
		if e.replaced {
			m.dropUndelivered(number)
		}
	}
}

// barred returns why a session may enter no orders.
func (m *Market) barred(session uint16) Reason {
	why := m.reference.sessions[session].retired
	if why == NoReason && len(m.operations.blocked) != 0 && m.Blocked(m.sessions.All[session].Participant) {
		return ParticipantBlocked
	}
	return why
}

// refusesRetired refuses the Logon of a retired session. A gateway may have proposed it before it
// learned of the change.
func (m *Market) refusesRetired() bool {
	c, s := m.cmd, m.sessionOf()
	if s == nil || m.reference.sessions[c.Session].retired == NoReason {
		return false
	}
	s.Logons++
	if s.IsFIX() {
		m.refuseLogon([]byte(m.reference.sessions[c.Session].retired.String()))
	} else {
		e := m.event(SessionMessageSent)
		e.Code, e.InSeq, e.Session = MsgLogout, c.InSeq, c.Session
	}
	return true
}
