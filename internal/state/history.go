package state

import "exchange/book"

// A restore, a chosen replica and a takeover each begin a new history. Its first command is a mark.
// The outbox files an event for each mark among the reports, so that the marks are in each
// snapshot, backup and state transfer. Commands and events are stored formats, and have no fields
// for a mark. Only this file knows which fields stand in for them.

// historySession is the session under which the marks are filed. Clients' sessions begin at 1.
const historySession = 0

// HistoryMark says where a history has begun.
type HistoryMark struct {
	// Index is the number of the mark's command.
	Index uint64
	// Began is the time at which the history began, in ns since the Unix epoch.
	Began uint64
	// FirstMatch is the history's first match number. It is 0 if an older program made the mark.
	FirstMatch uint64
	// SkippedIDs is how many order ids this history and all earlier ones have skipped.
	SkippedIDs uint64
}

// MarkCommand returns the mark of a history that began at a time, in ns since the Unix epoch.
func MarkCommand(began uint64) book.Command {
	return book.Command{Kind: book.Tick, Code: book.NewHistory, InSeq: began, Qty: 1}
}

// MarksHistory reports whether a command is the mark of a history.
func MarksHistory(c *book.Command) bool { return c.Kind == book.Tick && c.Code == book.NewHistory }

// HistoryBegan returns the time in the mark of a history, in ns since the Unix epoch.
func HistoryBegan(mark *book.Command) uint64 { return mark.InSeq }

// notesFirstMatch reports whether the first match number is filed with a mark. The marks of older
// programs have no Qty, and every replica must file the same event for them.
func notesFirstMatch(mark *book.Command) bool { return mark.Qty != 0 }

func (h HistoryMark) event() book.Event {
	return book.Event{Kind: book.Operated, Code: book.NewHistory, Session: historySession,
		Index: h.Index, InSeq: h.Began, Match: h.FirstMatch, OrderID: h.SkippedIDs}
}

func historyMarkOf(e *book.Event) HistoryMark {
	return HistoryMark{Index: e.Index, Began: e.InSeq, FirstMatch: e.Match, SkippedIDs: e.OrderID}
}

// noteHistory files the mark that the market has just applied. No client gets the event, so it does
// not wait until its entry is released.
func (o *Outbox) noteHistory(c *book.Command, m *book.Market) {
	mark := HistoryMark{Index: m.Index(), Began: HistoryBegan(c), SkippedIDs: book.LastOrderID(m) - m.Orders()}
	if notesFirstMatch(c) {
		mark.FirstMatch = m.LastMatch() + 1
	}
	e := mark.event()
	e.Time = c.Time
	_, e.OutSeq = o.Reports.Kept(historySession)
	o.Reports.Append(&e)
	o.Reports.Publish()
}

// HistoryMarks returns the marks, the oldest first.
func (o *Outbox) HistoryMarks() []HistoryMark {
	first, next := o.Reports.Kept(historySession)
	events := make([]book.Event, next-first)
	n, _ := o.Reports.Read(historySession, first, events)
	marks := make([]HistoryMark, n)
	for i := range marks {
		marks[i] = historyMarkOf(&events[i])
	}
	return marks
}
