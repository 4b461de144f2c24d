package book

import "exchange/book/internal/session"

// DropCopy in the Flags of AddSession, and of the Session: the session gets copies of the reports
// on its participant's orders, in the order they are made, under numbers of its own. In the Flags
// of an event: it is such a copy. Event.Source names the report that it copies, and all fields
// about the order are the same.
const DropCopy = session.DropCopy

// copyReports copies the command's reports to the drop-copy sessions. The events begin at first.
func (m *Market) copyReports(first int) {
	for i, events := first, m.out; i < len(events); i++ {
		report := &events[i] // it stays readable if m.out is moved
		if report.OutSeq == 0 || !copied(report.Kind) || report.precedesCorrection() {
			continue
		}
		for _, session := range m.sessions.DropCopies(report.Session) {
			e := m.nextEvent()
			e.setCopyOf(report)
			m.send(e, session)
		}
	}
}

// copiedKinds are all that change an order.
var copiedKinds = [256]bool{Accepted: true, Rejected: true, Filled: true, Cancelled: true, Reduced: true,
	Replaced: true, Triggered: true, TradeCancelled: true}

// copied reports whether reports of a kind are copied.
func copied(k EventKind) bool { return copiedKinds[k] }
