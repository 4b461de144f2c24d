package server

import (
	"time"

	"exchange/book"
	"exchange/consensus/replica"
	"exchange/internal/gateway"
	"exchange/internal/records"
)

// An ExecID has the command's place in the log, and a new history uses places again. So ExecIDs
// also name the history in which the command was decided:
//
//  1. The first leader of a history proposes a mark before all other commands: a Tick with the
//     Code historyCode, and the history's time in InSeq.
//  2. Every replica files the mark and its index among the reports, under historySession. So the
//     marks are in each snapshot, backup and state transfer, and a report that is sent again gets
//     the suffix that it had.
//  3. The gateways get the list, and look up the index of each report.
//
// Under older rules the mark changes nothing in the market, and no format: an older program applies
// it as a Tick, and loads the reports of that session like any others.
const (
	historyCode    = book.NewHistory
	historySession = 0 // the numbers of clients' sessions begin at 1
)

// markHistory proposes the mark if the log lacks it. It is called when a leadership begins.
func (r *Replica) markHistory() {
	history := r.outbox.history
	if history.IsZero() {
		return
	}
	if !replica.HistoryIsTagged(history) && r.market.Time() >= history.UnixNano() {
		return // an older program has served this history, and may still be a member
	}
	at := uint64(history.UnixNano())
	if marks := r.outbox.historyMarks(); len(marks) > 0 && marks[len(marks)-1].InSeq == at {
		return
	}
	r.leading.queue = append(r.leading.queue, book.Command{Kind: book.Tick, Code: historyCode, InSeq: at})
	r.leading.asked = r.market.Index() + 1
}

func marksHistory(c *book.Command) bool { return records.MarksHistory(c) }

// noteHistory files the mark that was applied as the command with the index. No client gets it, so
// it is never held.
func (o *outbox) noteHistory(c *book.Command, index uint64) {
	_, next := o.reports.Kept(historySession)
	o.reports.Append(&book.Event{Kind: book.Operated, Code: historyCode, Session: historySession, OutSeq: next,
		Index: index, Time: c.Time, InSeq: c.InSeq})
	o.reports.Publish()
}

// historyMarks lists what noteHistory has filed, the oldest first.
func (o *outbox) historyMarks() []book.Event {
	first, next := o.reports.Kept(historySession)
	marks := make([]book.Event, next-first)
	n, _ := o.reports.Read(historySession, first, marks)
	return marks[:n]
}

// publishHistories gives the marks to the gateways and the records.
func (r *Replica) publishHistories() {
	var all []gateway.History
	var marks []records.History
	for _, mark := range r.outbox.historyMarks() {
		began := time.Unix(0, int64(mark.InSeq)).UTC()
		all = append(all, gateway.History{First: mark.Index, Suffix: records.ExecIDSuffix(began)})
		marks = append(marks, records.History{Command: mark.Index, Began: began})
	}
	r.records.histories.Store(&marks)
	r.entry.Directory().SetHistories(all)
}
