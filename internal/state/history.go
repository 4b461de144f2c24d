package state

import "exchange/book"

// historySession is the session among whose reports the marks of histories are filed. So they are
// in each snapshot, backup and state transfer. The numbers of clients' sessions begin at 1.
const historySession = 0

// MarksHistory reports whether a command marks that the cluster continues from a backup, or from a
// replica that an operator chose. Its InSeq is the time of that.
func MarksHistory(c *book.Command) bool { return c.Kind == book.Tick && c.Code == book.NewHistory }

// noteHistory files the mark that was applied as the command with the index. No client gets it, so
// it is never held.
func (o *Outbox) noteHistory(c *book.Command, index uint64) {
	_, next := o.Reports.Kept(historySession)
	o.Reports.Append(&book.Event{Kind: book.Operated, Code: book.NewHistory, Session: historySession, OutSeq: next,
		Index: index, Time: c.Time, InSeq: c.InSeq})
	o.Reports.Publish()
}

// HistoryMarks returns the marks, the oldest first. Index is that of the command, and InSeq the
// time at which the history began.
func (o *Outbox) HistoryMarks() []book.Event {
	first, next := o.Reports.Kept(historySession)
	marks := make([]book.Event, next-first)
	n, _ := o.Reports.Read(historySession, first, marks)
	return marks[:n]
}
