package server

import (
	"slices"
	"testing"
	"time"

	"exchange/book"
	"exchange/consensus/replica"
	"exchange/internal/server/peers"
	"exchange/internal/state"
)

// These are the times of two restores from a backup. The first stands for a restore by an older
// release, which does not record restores in the log. The second stands for one by a release that
// does. Such a release marks the time in its last digits, and replica.HistoryIsTagged checks that
// mark.
var (
	untaggedHistory = time.Date(2026, 12, 28, 9, 31, 12, 345_678_901, time.UTC)
	taggedHistory   = time.Date(2026, 12, 28, 9, 31, 12, 345_000_001, time.UTC)
)

// restoredLoop stands in for the replica's loop in a cluster that has never had a takeover.
type restoredLoop struct{ loop }

func (restoredLoop) TookOver() time.Time { return time.Time{} }

// beginHistory makes a replica the leader after a restore at the given time, and returns the first
// entry that it proposes. The zero time means that there was no restore.
func beginHistory(r *Replica, history time.Time) []byte {
	r.history, r.loop = history, restoredLoop{}
	r.Lead()
	return r.Propose(0, nil, 1<<16)
}

func TestEachReplicaKnowsTheHistoryOfEachCommand(t *testing.T) {
	all, decide := openSources(t, 1)
	s := all[0]
	s.r.Apply(new(s.r.leader.Raise(book.NewestVersion)).AppendTo(nil))
	suffixes := func(r *Replica) (each []string) {
		for index := range s.r.market.Index() {
			each = append(each, r.entry.Directory().ExecIDSuffix(index+1))
		}
		return each
	}
	want := make([]string, s.r.market.Index())
	var states []*staged
	for _, h := range []struct {
		began  time.Time
		suffix string
	}{{taggedHistory, "-dnw9exc882td"}, {taggedHistory.AddDate(-1, 0, 0), "-df9qu2xvm5hd"}} {
		states = append(states, restored(t, bareReplica(s.r.cfg), snapshotOf(t, s.r)))
		s.entries = [][]byte{beginHistory(s.r, h.began)}
		s.r.Apply(s.entries[0])
		decide(2)
		want = append(want, slices.Repeat([]string{h.suffix}, 41)...)
		if again := beginHistory(s.r, h.began); len(again) > 0 {
			t.Error("the next leader marks the history again")
		}
		for _, state := range states {
			for _, entry := range s.entries {
				if err := state.Apply(entry); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
	replicas := []*Replica{s.r}
	for _, state := range append(states, restored(t, bareReplica(s.r.cfg), snapshotOf(t, s.r))) {
		if err := state.Install(); err != nil {
			t.Fatal(err)
		}
		replicas = append(replicas, state.r)
	}
	for i, r := range replicas {
		if got := suffixes(r); !slices.Equal(got, want) {
			t.Errorf("replica %d: %q\nwant %q", i, got, want)
		}
	}
}

// The leader records a restore in the log, which gives later ExecIDs a suffix. It must not do so if
// an older release has executed commands since the restore. That release may still run on a member,
// and would resend reports without the suffix.
func TestAHistoryThatAnOlderProgramServedIsNotMarked(t *testing.T) {
	r := bareReplica(transferConfig())
	r.Apply(new(r.leader.Raise(book.NewestVersion)).AppendTo(nil))
	if replica.HistoryIsTagged(untaggedHistory) || len(beginHistory(r, time.Time{})) > 0 {
		t.Fatal("the first history is marked")
	}
	if len(beginHistory(r, untaggedHistory)) == 0 {
		t.Error("a history without commands is not marked")
	}
	r.Apply((&book.Command{Kind: book.Tick, Time: untaggedHistory.Add(time.Second).UnixNano()}).AppendTo(nil))
	if len(beginHistory(r, untaggedHistory)) > 0 {
		t.Error("it is marked")
	}
}

// Only from cluster version 15 on does the mark of a restore skip the ids that lost commands may
// have used.
func TestOldDataIsRaisedBeforeItsHistoryMark(t *testing.T) {
	r := bareReplica(transferConfig())
	r.Apply((&book.Command{Kind: book.RaiseBehaviour, Code: 9}).AppendTo(nil))
	r.Apply(beginHistory(r, taggedHistory))
	if version := r.market.ClusterVersion(); version < peers.LowestVersion || book.LastOrderID(r.market) < 1<<36 {
		t.Errorf("cluster version %d, order id %d", version, book.LastOrderID(r.market))
	}
}

// A restored market is halted even if its first leader fails right after the mark.
func TestAMarketIsHaltedAfterARestore(t *testing.T) {
	r := bareReplica(transferConfig())
	r.loop = restoredLoop{}
	apply := func(commands ...book.Command) {
		for i := range commands {
			r.Apply(commands[i].AppendTo(nil))
		}
	}
	apply(book.Command{Kind: book.SystemEvent, Code: book.StartOfMessages})
	apply(r.leader.Raise(peers.LowestVersion))
	mark := []book.Command{state.MarkCommand(uint64(taggedHistory.UnixNano()))}
	apply(r.haltAfterLoss(mark)[0])
	apply(r.haltAfterLoss(nil)...)
	if !r.market.Halted() {
		t.Error("the second leader does not halt the market")
	}
	apply(book.Command{Kind: book.TradingAction, Code: book.StateTrading})
	if len(r.haltAfterLoss(nil)) > 0 {
		t.Error("a later leader halts the resumed market")
	}
}
