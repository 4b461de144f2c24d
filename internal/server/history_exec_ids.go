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

// A restore, a forced recovery or a takeover begins a new history of the cluster. An ExecID
// contains the index of its command, and a new history may use the same indexes again. So an ExecID
// also gets a suffix that names the history in which the command was committed:
//
//  1. The first leader of a history proposes a special command, the history mark
//     (state.MarkCommand), before any client's command.
//  2. Every replica stores the mark and its index in the report store, as a report that belongs to
//     no real session. So each snapshot, backup and state transfer has the marks, and a resent
//     report gets its original suffix.
//  3. The gateways get the list of marks, and find the history of each report by its command index.

// publishHistories tells the gateways, the daily records and the ledger where each new history of
// the cluster began. A restore, a forced recovery or a takeover begins a new history.
func (r *Replica) publishHistories() {
	var all []gateway.History
	var marks []records.History
	var jumps []ledger.Jump
	for _, mark := range r.outbox.HistoryMarks() {
		began := time.Unix(0, int64(mark.Began)).UTC()
		all = append(all, gateway.History{First: mark.Index, FirstMatch: mark.FirstMatch, Began: began,
			Suffix: records.ExecIDSuffix(began)})
		marks = append(marks, records.History{Command: mark.Index, Began: began})
		jumps = append(jumps, ledger.Jump{First: mark.Index, Skipped: mark.SkippedIDs})
	}
	r.records.jumps.Store(&jumps)
	r.records.histories.Store(&marks)
	r.entry.Directory().SetHistories(all)
}

// lacksHistoryMark reports whether the leader still has to propose a history mark. That is the
// command that records the last restore, forced recovery or takeover in the log.
func (r *Replica) lacksHistoryMark() bool {
	history := r.history
	if history.IsZero() {
		return false
	}
	if !replica.HistoryIsTagged(history) && r.market.Time() >= history.UnixNano() {
		// An older release has begun this history, and has already executed commands in it without
		// a mark. A mark would add a suffix to the ExecIDs. But a member may still run that
		// release, and would resend the same reports without the suffix. So propose no mark.
		return false
	}
	return r.lastHistoryMark() != uint64(history.UnixNano())
}

// lastHistoryMark returns the time of the last restore, forced recovery or takeover that a command
// in the log has recorded, in ns since the Unix epoch. It returns 0 if there is none.
func (r *Replica) lastHistoryMark() uint64 {
	marks := r.outbox.HistoryMarks()
	if len(marks) == 0 {
		return 0
	}
	return marks[len(marks)-1].Began
}

// followsTakeOver reports whether there has been a takeover that no command in the log (a history
// mark) has recorded yet.
func (r *Replica) followsTakeOver() bool {
	tookOver := r.loop.TookOver()
	return !tookOver.IsZero() && r.lastHistoryMark() < uint64(tookOver.UnixNano())
}

// missingHistoryMark returns the history mark that a new leader must propose after a restore, a
// forced recovery or a takeover. The result is nil if no mark is needed (lacksHistoryMark).
func (r *Replica) missingHistoryMark() []book.Command {
	if !r.lacksHistoryMark() {
		return nil
	}
	mark := state.MarkCommand(uint64(r.history.UnixNano()))
	if r.followsTakeOver() {
		mark = book.AsTakeOver(mark)
	}
	return []book.Command{mark}
}
