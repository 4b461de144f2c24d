package replica

import (
	"testing"

	"exchange/consensus"
	"exchange/consensus/journal"
)

// A new voter wrote this file after a takeover.
func TestTheStoredEpochFileOfATakeOver(t *testing.T) {
	f, err := readEpochFile(journal.SystemDisk(), "testdata/takeover")
	if err != nil {
		t.Fatal(err)
	}
	const voters consensus.Seats = 0b110
	took := f.Record.Begun.TakeOver
	if f.Format != takeOverEpochFormat || took.Voters != voters || took.Base.Index == 0 || f.Members.TookOver != took.At || f.Members.Seats() != voters {
		t.Errorf("%+v", f)
	}
}

func TestATakeOverReplacesOnlyEarlierLists(t *testing.T) {
	f, _ := readEpochFile(journal.SystemDisk(), "testdata/takeover")
	e := f.Record.Begun
	// The old site has changed its members, and has begun a history later than the takeover.
	old := Membership{Version: 9, Founded: e.Founded, History: e.History + 1, Epoch: 9, Members: []Member{{ID: 1}, {ID: 2}, {ID: 3, NonVoter: true}}}
	now := old.in(e)
	if now.Seats() != e.TakeOver.Voters || !now.newer(old) || old.newer(now) {
		t.Errorf("after the takeover: %+v", now)
	}
	next, err := now.step(Change{PromoteMember, Member{ID: 1}})
	if err != nil || !next.in(e).votes(1) || !next.newer(now) {
		t.Errorf("after a later change: %+v, %v", next.in(e), err)
	}
}
