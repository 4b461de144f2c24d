package server

import (
	"time"

	"exchange/book"
	"exchange/consensus/replica"
	"exchange/internal/gateway"
	"exchange/internal/ledger"
	"exchange/internal/records"
	"exchange/internal/state"
)

// An ExecID has the command's place in the log, and a new history uses places again. So ExecIDs
// also name the history in which the command was decided:
//
//  1. The first leader of a history proposes a mark before all other commands: a Tick with the
//     Code book.NewHistory, and the history's time in InSeq.
//  2. Every replica files the mark and its index among the reports, under no session. So the
//     marks are in each snapshot, backup and state transfer, and a report that is sent again gets
//     the suffix that it had.
//  3. The gateways get the list, and look up the index of each report.
//
// Under older rules the mark changes nothing in the market, and no format: an older program applies
// it as a Tick, and loads the reports of that session like any others.

// publishHistories gives the marks to the gateways, the records and the ledger.
func (r *Replica) publishHistories() {
	var all []gateway.History
	var marks []records.History
	var jumps []ledger.Jump
	for _, mark := range r.outbox.HistoryMarks() {
		began := time.Unix(0, int64(mark.InSeq)).UTC()
		all = append(all, gateway.History{First: mark.Index, FirstMatch: mark.Match, Began: began, Suffix: records.ExecIDSuffix(began)})
		marks = append(marks, records.History{Command: mark.Index, Began: began})
		jumps = append(jumps, ledger.Jump{First: mark.Index, Skipped: mark.OrderID})
	}
	r.records.jumps.Store(&jumps)
	r.records.histories.Store(&marks)
	r.entry.Directory().SetHistories(all)
}

// missingHistoryMark returns the mark if the log lacks it. It is called when a leadership begins.
func (r *Replica) missingHistoryMark() []book.Command {
	history := r.history
	if history.IsZero() {
		return nil
	}
	if !replica.HistoryIsTagged(history) && r.market.Time() >= history.UnixNano() {
		return nil // an older program has served this history, and may still be a member
	}
	at := uint64(history.UnixNano())
	marked := uint64(0)
	if marks := r.outbox.HistoryMarks(); len(marks) > 0 {
		marked = marks[len(marks)-1].InSeq
	}
	switch tookOver := r.loop.TookOver(); {
	case marked == at:
		return nil
	case tookOver.IsZero() || marked >= uint64(tookOver.UnixNano()):
		return []book.Command{state.HistoryMark(at)}
	case r.market.Behaviour() < book.IsolationBehaviour: // every program that knows takeovers has these rules
		raise := book.Command{Kind: book.RaiseBehaviour, Code: book.IsolationBehaviour, ClientID: book.MakeClientID(r.outbox.FeedSession())}
		return []book.Command{raise, book.AsTakeOver(state.HistoryMark(at))}
	}
	return []book.Command{book.AsTakeOver(state.HistoryMark(at))}
}
