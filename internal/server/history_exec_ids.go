package server

import (
	"fmt"
	"sync/atomic"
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
//  1. The first leader of a history proposes a mark before all other commands
//     (state.MarkCommand).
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
		began := time.Unix(0, int64(mark.Began)).UTC()
		all = append(all, gateway.History{First: mark.Index, FirstMatch: mark.FirstMatch, Began: began, Suffix: records.ExecIDSuffix(began)})
		marks = append(marks, records.History{Command: mark.Index, Began: began})
		jumps = append(jumps, ledger.Jump{First: mark.Index, Skipped: mark.SkippedIDs})
	}
	r.records.jumps.Store(&jumps)
	r.records.histories.Store(&marks)
	r.entry.Directory().SetHistories(all)
}

// lacksHistoryMark reports whether the log lacks the mark of the present history.
func (r *Replica) lacksHistoryMark() bool {
	history := r.history
	if history.IsZero() {
		return false
	}
	if !replica.HistoryIsTagged(history) && r.market.Time() >= history.UnixNano() {
		return false // an older program has served this history, and may still be a member
	}
	return r.lastHistoryMark() != uint64(history.UnixNano())
}

func (r *Replica) lastHistoryMark() uint64 {
	marks := r.outbox.HistoryMarks()
	if len(marks) == 0 {
		return 0
	}
	return marks[len(marks)-1].Began
}

// followsTakeOver reports whether a takeover has happened since the last mark.
func (r *Replica) followsTakeOver() bool {
	tookOver := r.loop.TookOver()
	return !tookOver.IsZero() && r.lastHistoryMark() < uint64(tookOver.UnixNano())
}

// awaitsRulesOfMark reports whether the other replicas are being asked which rules they know. Only
// the newest rules treat every mark alike, so a backup of an older program gets them first.
func (r *Replica) awaitsRulesOfMark() bool {
	if !r.mayRaiseForMark() || !r.lacksHistoryMark() || r.followsTakeOver() {
		return false
	}
	if r.lead.rulesKnown == nil {
		r.lead.rulesKnown = new(atomic.Bool)
		go r.peers.AskAll(r.market.Index(), r.lead.rulesKnown)
	}
	return !r.lead.rulesKnown.Load()
}

// mayRaiseForMark is false for a market without commands: its founding settles the rules.
func (r *Replica) mayRaiseForMark() bool {
	return r.peers != nil && r.market.Index() > 0 && r.market.Behaviour() < book.TurnsBehaviour
}

// missingHistoryMark returns the mark if the log lacks it, behind the rules that it needs. It is
// called when a leadership begins.
func (r *Replica) missingHistoryMark() []book.Command {
	if !r.lacksHistoryMark() {
		return nil
	}
	known := 0
	if r.mayRaiseForMark() {
		known = r.peers.KnownByAll()
	}
	mark, takesOver := state.MarkCommand(uint64(r.history.UnixNano())), r.followsTakeOver()
	if takesOver {
		mark = book.AsTakeOver(mark)
	}
	switch {
	case known >= book.TurnsBehaviour:
		return append(r.raiseTo(book.TurnsBehaviour), mark)
	case takesOver:
		return append(r.raiseTo(book.IsolationBehaviour), mark) // every program that takes over has them
	case r.mayRaiseForMark() && max(known, r.market.Behaviour()) == book.IsolationBehaviour:
		return append(r.raiseTo(book.IsolationBehaviour), r.markLikeTakeOver(mark)...)
	}
	return []book.Command{mark}
}

// raiseTo returns the command that brings rules into effect, unless the market has them.
func (r *Replica) raiseTo(rules int) []book.Command {
	if r.market.Behaviour() >= rules {
		return nil
	}
	session := book.MakeClientID(r.outbox.FeedSession())
	return []book.Command{{Kind: book.RaiseBehaviour, Code: byte(rules), ClientID: session}}
}

// markLikeTakeOver returns the commands that begin a history while a member may run the previous
// program. The only command of that program which skips ids is the mark of a takeover. That mark
// also halts the market, counts as a Logout, and has no line in the audit log, so the commands
// after it make up for these three.
func (r *Replica) markLikeTakeOver(mark book.Command) []book.Command {
	all := r.entry.AppendSparedCancels([]book.Command{book.AsTakeOver(mark)}, r.market)
	if !r.market.Halted() {
		all = append(all, book.Command{Kind: book.TradingAction, Code: book.StateTrading})
	}
	note := book.ActionNote{Operator: "exchange", Verb: "new-history", Subject: "by restore or recover --continue-from",
		Result: fmt.Sprintf("what had happened after command %d is given up", r.market.Index())}
	noted, err := r.market.AppendRecord(all, note, 0)
	if err != nil {
		return all // the rules in effect have no notes
	}
	return noted
}
