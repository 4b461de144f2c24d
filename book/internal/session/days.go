package session

import (
	"slices"

	"exchange/book/internal/state"
)

// An OUCH client may continue its UserRefNums on a new day, or begin them again. So a UserRefNum of
// an earlier day may be a new request, or the resend of a request whose answer the client lacks.
// Days tells them apart by what it knows of the connection:
//
//   - A client resends only requests whose answers it has not read.
//   - It resends them in their original order, and before it sends a new request.
//   - A client that begins again does so when it reads the start of the day. Until then, its
//     requests continue the old UserRefNums, although the new day has begun. This file calls them
//     late requests.

// Days is what an OUCH session remembers about its UserRefNums, besides the next one.
type Days struct {
	// Incomplete is true if requests of an earlier day may be missing, because an older cluster
	// version has executed them.
	Incomplete bool
	// The field resumes is true if the last login has named a session or a sequence number above 1.
	// The field read is the last sequence number that the client had read according to that login.
	// The field confirmed is the last one that it has probably read, according to receipts.
	resumes         bool
	read, confirmed uint64
	// The field changed is true once a day has ended. The field seesStart is true if the client may
	// learn of the current day on its current connection.
	changed, seesStart bool
	channels           []numbering // indexed by channel, up to the highest one that was used
}

// numbering is the part of Days for one channel.
type numbering struct {
	today, earlier series
	// The field late has the late requests, once the client has begun again.
	late series
	// mayBeginAgain is true while all of today's requests may be late requests.
	mayBeginAgain bool
	// sentNew is true once the current connection has sent a new request.
	sentNew bool
	// resentFrom and resentTo are the first and the last UserRefNum of an earlier day that the
	// connection has resent since its last new request, or 0.
	resentFrom, resentTo uint32
}

// series describes rising UserRefNums. It is empty if first is 0. Snapshots store its bytes.
type series struct {
	first, last uint32
	// firstAnswer and lastAnswer are the sequence numbers of the answers to first and last.
	firstAnswer, lastAnswer uint64
	// The field contents has a hash of each of the first requests, or 0 if it is not known. A hash
	// only ever proves that a request is new.
	contents [16]uint32
}

func (s *series) has(number uint32) bool { return s.first <= number && number <= s.last }

// isEstimated reports whether an older cluster version has begun the series, so that its answers
// are not known. The result counts only while Days.Incomplete is true.
func (s *series) isEstimated() bool { return s.first != 0 && s.firstAnswer == 0 }

// answerTo returns an upper bound for the sequence number of the answer to a request.
func (s *series) answerTo(number uint32) uint64 {
	if number == s.first {
		return s.firstAnswer
	}
	return s.lastAnswer
}

// differs reports whether the series is known to have another request under this UserRefNum.
func (s *series) differs(number, contents uint32) bool {
	at := number - s.first
	return at < uint32(len(s.contents)) && contents != 0 && s.contents[at] != 0 && s.contents[at] != contents
}

// Verdict says what the market must do with a request.
type Verdict uint8

const (
	// Execute means that the request is new.
	Execute Verdict = iota
	// BeginAgain means that the request is new, although its UserRefNum is below the expected one.
	BeginAgain
	// Ignore means that the request is a resend, whose answer is among the session's messages.
	Ignore
	// Reject means that the request may be a resend of an earlier day. It needs an answer, because
	// it may also be new.
	Reject
)

func (d *Days) channel(index uint8) *numbering {
	for len(d.channels) <= int(index) {
		d.channels = append(d.channels, numbering{})
	}
	return &d.channels[index]
}

// Continue is the fast path of Judge and Note, for a UserRefNum that is not below the expected one.
// It returns false if the caller must use those methods.
func (d *Days) Continue(channel uint8, number uint32, answer uint64) bool {
	if int(channel) >= len(d.channels) {
		return false
	}
	n := &d.channels[channel]
	if !n.sentNew || n.today.first == 0 || number-n.today.first < uint32(len(n.today.contents)) || n.late.has(number) {
		return false
	}
	n.today.last, n.today.lastAnswer = number, answer
	return true
}

// Judge decides about a request. The parameter next is the channel's expected UserRefNum, and
// contents is a hash of the request, or 0.
func (d *Days) Judge(channel uint8, number, contents uint32, next uint64) Verdict {
	n := d.channel(channel)
	if next <= uint64(n.today.first) { // the session was reset during the day
		n.endSeries(next)
	}
	if n.late.has(number) && !n.sentNew && d.confirmed < n.late.lastAnswer {
		return Ignore
	}
	if n.today.first != 0 && (number >= n.today.first || n.today.first <= n.earlier.last) {
		if uint64(number) < next {
			return Ignore
		}
		return Execute
	}
	switch {
	case d.mayBeResend(n, number, contents):
	case n.today.first == 0:
		return Execute
	case n.mayBeginAgain && number <= max(n.earlier.first, 1),
		number < n.earlier.first, n.earlier.differs(number, contents):
		return BeginAgain
	case number > n.earlier.last:
		return Ignore
	default:
		return Reject
	}
	if n.resentFrom == 0 {
		n.resentFrom = number
	}
	n.resentTo = number
	if d.read != 0 && !n.sentNew && n.resentFrom != 1 {
		return Ignore // the original answer is among the messages that the login has asked for
	}
	return Reject
}

// mayBeResend reports whether a request may repeat a request of an earlier day.
//
// The request is new if the login has shown that the client has read the old answer, or if it
// differs from the old request. After a resend, further old UserRefNums are resends too, unless the
// client returns to the first of them. Otherwise there are two signs of a resend:
//
//   - The connection recovers: its login has named a session or a sequence number above 1, and it
//     has sent no new request in this channel yet.
//   - The client has not confirmed the old answer.
//
// Only the answers to the first and the last old UserRefNum are known. The last answer stands in
// for those between them.
func (d *Days) mayBeResend(n *numbering, number, contents uint32) bool {
	answer := n.earlier.answerTo(number)
	switch {
	case !n.earlier.has(number), d.read >= answer, n.earlier.differs(number, contents):
		return false
	case d.Incomplete && n.earlier.isEstimated():
		return false // the gateway has compared the request with the stored answers
	case n.resentTo != 0:
		return number > n.resentTo || number != n.earlier.first
	}
	recovers, unconfirmed := d.resumes && !n.sentNew, d.confirmed < answer
	switch {
	case number == 1: // most clients begin again here, so one sign of a resend is not enough
		return recovers && unconfirmed
	case number == n.earlier.first && d.read == 0: // the client may begin here each day
		return unconfirmed
	}
	return recovers || unconfirmed
}

// BeginAgain makes today's requests in a channel the late requests. The parameter next is the
// UserRefNum that the channel expected.
func (d *Days) BeginAgain(channel uint8, next uint64) {
	n := d.channel(channel)
	n.late = n.today
	n.endSeries(next)
}

// IsLate reports whether a late request may have had this UserRefNum.
func (d *Days) IsLate(channel uint8, number uint32) bool { return d.channel(channel).late.has(number) }

// Note records a new request.
func (d *Days) Note(channel uint8, number, contents uint32) {
	n := d.channel(channel)
	if n.today.first == 0 {
		n.today.first = number
		n.mayBeginAgain = d.seesStart && number > n.earlier.last
	}
	if at := number - n.today.first; at < uint32(len(n.today.contents)) {
		n.today.contents[at] = contents
	}
	n.today.last, n.sentNew = number, true
	n.resentFrom, n.resentTo = 0, 0
}

// NoteAnswer records the sequence number of the answer to one of today's requests.
func (d *Days) NoteAnswer(channel uint8, number uint32, answer uint64) {
	today := &d.channel(channel).today
	today.lastAnswer = answer
	if number == today.first {
		today.firstAnswer = answer
	}
}

// endSeries moves today's UserRefNums to the earlier ones. They replace the earlier ones, unless
// they continue them.
func (n *numbering) endSeries(next uint64) {
	if next > uint64(n.today.first) { // otherwise a reset has already set next to 1
		n.today.last = uint32(next - 1)
	}
	switch {
	case n.today.first == 0:
	case n.earlier.first != 0 && n.today.first > n.earlier.last:
		n.earlier.last, n.earlier.lastAnswer = n.today.last, n.today.lastAnswer
	default:
		n.earlier = n.today
	}
	n.today = series{}
}

// endDay must be called before the session's expected UserRefNums return to 1.
func (s *State) endDay() {
	d := s.Days
	d.changed, d.seesStart = true, true
	used := slices.ContainsFunc(d.channels, func(n numbering) bool { return n.today.first != 0 })
	estimated := slices.ContainsFunc(d.channels, func(n numbering) bool { return n.today.isEstimated() })
	d.Incomplete = d.Incomplete && (estimated || !used)
	for i := range d.channels {
		n := &d.channels[i]
		if d.confirmed >= n.late.lastAnswer {
			n.late = series{}
		}
		n.endSeries(s.NextNumber(uint8(i)))
	}
}

// Login begins a connection. The parameters resumes and read are the new values of those fields,
// and dayStart is the sequence number with which the current day began.
func (d *Days) Login(resumes bool, read, dayStart uint64) {
	d.resumes, d.read = resumes, read
	if read != 0 {
		d.confirmed = read
	}
	d.seesStart = d.changed && read < dayStart
	for i := range d.channels {
		n := &d.channels[i]
		n.sentNew, n.resentFrom, n.resentTo = false, 0, 0
	}
}

// Confirm records that the client has probably read its messages up to a sequence number.
func (d *Days) Confirm(upTo uint64) { d.confirmed = max(d.confirmed, upTo) }

// Reset is called when the sequence numbers begin at 1 again. A confirmed answer gets the sequence
// number 0, and any other answer counts as a part of the new message 1. From cluster version 17
// on, the session gets an empty Days first.
func (d *Days) Reset() {
	for i := range d.channels {
		d.channels[i].late.lastAnswer = 0
		for _, s := range [...]*series{&d.channels[i].today, &d.channels[i].earlier} {
			s.firstAnswer, s.lastAnswer = state.Flag(s.firstAnswer > d.confirmed), state.Flag(s.lastAnswer > d.confirmed)
		}
	}
	d.confirmed = 0
}

// BeginDays gives each OUCH session its Days, when the cluster version rises.
// The older version has recorded only the next UserRefNums, so the other values are estimates.
func (t *Table) BeginDays() {
	for i := range t.All {
		s := &t.All[i]
		if !s.IsOUCH() {
			continue
		}
		last := s.NextOut - 1
		s.Days = &Days{Incomplete: s.Logons != 0, confirmed: last}
		for _, index := range append(s.usedChannels(), 0) {
			if s.NextNumber(index) > 1 {
				s.Days.channel(index).today = series{first: 1}
			}
		}
	}
}

// DaysSection returns the snapshot section with the Days of all sessions.
func (t *Table) DaysSection() state.Section {
	var having []uint16
	for i := range t.All {
		if t.All[i].Days != nil {
			having = append(having, uint16(i))
		}
	}
	return state.Section{Name: "ouch days", Empty: having == nil, Code: func(c *state.Codec) {
		for i := range state.Each[uint16](c, len(having), len(t.All), "OUCH sessions") {
			number := state.Element(c, &having, i-1)
			c.Values(number)
			if int(*number) >= len(t.All) {
				c.Fail("the days of session %d", *number)
				return
			}
			if c.Reading {
				t.All[*number].Days = new(Days)
			}
			t.All[*number].Days.code(c)
		}
	}}
}

func (d *Days) code(c *state.Codec) {
	c.Values(&d.Incomplete, &d.resumes, &d.read, &d.confirmed, &d.changed, &d.seesStart)
	for i := range state.Each[uint16](c, len(d.channels), maxChannels, "channels") {
		n := state.Element(c, &d.channels, i-1)
		c.Values(&n.today, &n.earlier, &n.late, &n.mayBeginAgain, &n.sentNew, &n.resentFrom, &n.resentTo)
	}
}
