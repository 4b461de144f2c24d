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
//
// Under older cluster versions, the mark changes neither the market nor any stored format. An older
// program applies it as a Tick, and loads the stored marks like any other reports.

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

// awaitsVersionsForMark reports whether the leader must wait for the other replicas to say which
// cluster versions they support, before it proposes the history mark. That mark is the command that
// records a restore or a forced recovery. The first call that needs their answers asks for them in
// the background.
//
// After a restore, the market must skip the ids that the lost commands may have used. The mark of a
// restore does that only from the cluster version book.TurnsVersion on. In earlier versions, only
// the mark of a takeover does. So if the backup has an earlier version, the leader tries to raise
// the version before it proposes the mark.
func (r *Replica) awaitsVersionsForMark() bool {
	if !r.mayRaiseForMark() || !r.lacksHistoryMark() || r.followsTakeOver() {
		return false
	}
	if r.lead.rulesKnown == nil {
		r.lead.rulesKnown = new(atomic.Bool)
		go r.peers.AskAll(r.market.Index(), r.lead.rulesKnown)
	}
	return !r.lead.rulesKnown.Load()
}

// mayRaiseForMark reports whether the leader should try to raise the cluster version to
// book.TurnsVersion before it records a restore or a recovery in the log. Only from that version
// on does the recording command (the history mark) skip the ids that lost commands may have used.
// The result is false for a market without commands, because a new market chooses its version when
// it starts.
func (r *Replica) mayRaiseForMark() bool {
	return r.peers != nil && r.market.Index() > 0 && r.market.ClusterVersion() < book.TurnsVersion
}

// missingHistoryMark returns the commands that a new leader must propose first after a restore, a
// forced recovery or a takeover. Among them is the history mark, which records that event. If the
// mark needs a newer cluster version, the command that raises the version comes before it. The
// result is nil if no mark is needed (lacksHistoryMark).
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
	case known >= book.TurnsVersion:
		return append(r.raiseTo(book.TurnsVersion), mark)
	case takesOver:
		// The mark of a takeover needs this cluster version. The other members need not be asked,
		// because every release that can do a takeover supports it.
		return append(r.raiseTo(book.IsolationVersion), mark)
	case r.mayRaiseForMark() && max(known, r.market.ClusterVersion()) == book.IsolationVersion:
		return append(r.raiseTo(book.IsolationVersion), r.markLikeTakeOver(mark)...)
	}
	return []book.Command{mark}
}

// raiseTo returns the command that raises the cluster version to the given version. It returns nil
// if the market already has that version or a newer one.
func (r *Replica) raiseTo(rules int) []book.Command {
	if r.market.ClusterVersion() >= rules {
		return nil
	}
	session := book.MakeClientID(r.outbox.FeedSession())
	return []book.Command{{Kind: book.RaiseBehaviour, Code: byte(rules), ClientID: session}}
}

// markLikeTakeOver returns the commands that record a restore in the log, if a member may still run
// a release without the cluster version book.TurnsVersion. After a restore, the market must skip
// the ids that the lost commands may have used. In such a release, only the command that records a
// takeover does that, so the result uses that command. The commands after it make up for two side
// effects:
//
//   - The takeover command counts as a Logout, so some sessions keep orders that a disconnect would
//     cancel.
//   - It leaves no line in the audit log.
func (r *Replica) markLikeTakeOver(mark book.Command) []book.Command {
	all := r.entry.AppendSparedCancels([]book.Command{book.AsTakeOver(mark)}, r.market)
	note := book.ActionNote{Operator: "exchange", Verb: "new-history", Subject: "by restore or recover --continue-from",
		Result: fmt.Sprintf("what had happened after command %d is given up", r.market.Index())}
	noted, err := r.market.AppendRecord(all, note, 0)
	if err != nil {
		return all // the cluster version in effect has no audit notes
	}
	return noted
}
