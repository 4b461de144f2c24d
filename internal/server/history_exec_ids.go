package server

import (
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
	return marks[len(marks)-1].InSeq
}

// followsTakeOver reports whether a takeover has happened since the last mark.
func (r *Replica) followsTakeOver() bool {
	tookOver := r.loop.TookOver()
	return !tookOver.IsZero() && r.lastHistoryMark() < uint64(tookOver.UnixNano())
}

// awaitsRulesOfMark reports whether the other replicas are being asked which rules they know. Only
// the newest rules skip ids at every mark, so a backup of an older program gets them first.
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
	mark, rules := state.HistoryMark(uint64(r.history.UnixNano())), 0
	if r.followsTakeOver() {
		mark, rules = book.AsTakeOver(mark), book.IsolationBehaviour // every program that takes over has them
	}
	if r.mayRaiseForMark() && r.peers.KnownByAll() >= book.TurnsBehaviour {
		rules = book.TurnsBehaviour
	}
	if r.market.Behaviour() >= rules {
		return []book.Command{mark}
	}
	session := book.MakeClientID(r.outbox.FeedSession())
	return []book.Command{{Kind: book.RaiseBehaviour, Code: byte(rules), ClientID: session}, mark}
}
