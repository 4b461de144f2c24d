package state

import "exchange/book"

// historySession is the session among whose reports the marks of histories are filed. So they are
// in each snapshot, backup and state transfer. The numbers of clients' sessions begin at 1.
const historySession = 0

// MarksHistory reports whether a command marks that the cluster continues from a backup, or from a
// replica that an operator chose. Its InSeq is the time of that.
func MarksHistory(c *book.Command) bool { return c.Kind == book.Tick && c.Code == book.NewHistory }

// HistoryMark returns the mark of a history that has begun at a time, ns since the Unix epoch. Its
// Qty is 1, and 0 in the marks of older programs.
func HistoryMark(began uint64) book.Command {
	return book.Command{Kind: book.Tick, Code: book.NewHistory, InSeq: began, Qty: 1}
}

// noteHistory files the mark that the market has just applied. No client gets it, so it is never
// held.
func (o *Outbox) noteHistory(c *book.Command, m *book.Market) {
	_, next := o.Reports.Kept(historySession)
	o.Reports.Append(&book.Event{Kind: book.Operated, Code: book.NewHistory, Session: historySession, OutSeq: next,
		Index: m.Index(), Time: c.Time, InSeq: c.InSeq, Match: uint64(c.Qty) * (m.LastMatch() + 1),
		OrderID: book.LastOrderID(m) - m.Orders()})
	o.Reports.Publish()
}

// HistoryMarks returns the marks, the oldest first. Index is that of the command, and InSeq the
// time at which the history began. Match is the history's first match number; 0: an older program
// has made the mark. OrderID is how many order ids the histories up to this mark have skipped.
func (o *Outbox) HistoryMarks() []book.Event {
	first, next := o.Reports.Kept(historySession)
	marks := make([]book.Event, next-first)
	n, _ := o.Reports.Read(historySession, first, marks)
	return marks[:n]
}
