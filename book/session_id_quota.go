package book

import "exchange/book/internal/session"

// The ids that a day has room for are shared: a session may use one as long as it has used no more
// than are left. One session alone gets half of them, a second one that does the same a quarter,
// and whoever comes then still finds some. A session that has used its share is refused orders and
// replacements; it can still cancel.
//
// What counts is its requests: each of FIX consumes a number of its session and brings an id at
// most. So nothing more is counted on the way of an order.
//
// From TurnsBehaviour on, a participant's sessions count together once half of a table is used.
// Otherwise a firm with twenty sessions could halve what is left twenty times.

// ClientIDs returns how many client order ids of FIX count against the limit: those of today that
// were not sealed.
func (m *Market) ClientIDs() int { return m.ids.Limit - m.ids.Left() }

// noMoreIDs returns why the command's session may use no further id today, NoReason if it may.
func (m *Market) noMoreIDs() Reason {
	left := m.ids.Left()
	if left <= 0 {
		return ClientIDsFull
	}
	if s := &m.sessions.All[m.cmd.Session]; s.Requests() > uint64(left) && m.rules.sharesClientIDs() && (s.IsFIX() || s.IsWeb()) {
		return ShareOfIDsFull
	}
	if 2*left <= m.ids.Limit && m.rules.sharesIDsByFirm() && !m.sessions.All[m.cmd.Session].IsOUCH() &&
		m.sessions.Used(m.cmd.Session).IDs > uint64(left) {
		return ShareOfIDsFull
	}
	return NoReason
}

// keepsNumber reports whether the number that an OUCH order has before a replacement is remembered.
// A participant has a share of the room for those numbers.
func (m *Market) keepsNumber(session uint16) bool {
	if !m.rules.sharesOUCHNumbers() {
		return true
	}
	left := m.most - m.ids.Numbers()
	if 2*left <= m.most && m.sessions.Used(session).Numbers >= uint64(max(left, 0)) {
		return false
	}
	m.sessions.All[session].Numbers++
	return true
}

// isFullFor reports whether a session may add no further details today.
func (t *DetailsTable) isFullFor(rules rulesVersion, sessions *session.Table, session uint16) bool {
	left := t.left()
	return left <= 0 || rules.sharesClientIDs() && int(sessions.All[session].Said) > left ||
		2*left <= t.limit && rules.sharesIDsByFirm() && sessions.Used(session).Details > uint64(left)
}
