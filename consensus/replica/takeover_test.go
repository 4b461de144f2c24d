package replica

import (
	"strings"
	"testing"

	"exchange/consensus"
	"exchange/consensus/journal"
	"exchange/internal/consensus/epoch"
)

// The file in testdata/takeover was written by a new voter after a takeover, and must stay
// readable.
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
	// The list old comes from the site whose voters were replaced by the takeover. That site has
	// since changed its members, and an operator has forced it to continue, so its list has high
	// numbers. The takeover's voters must still replace the voters in that list.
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

// A takeover continues from the longest surviving journal. Replica 3 was added by an entry that
// this journal lacks, so the takeover must refuse to make replica 3 a voter. It is accepted once
// the journal has that entry.
func TestANewVoterMustBeInTheLongestJournal(t *testing.T) {
	founders := []Member{{ID: 1}, {ID: 2, NonVoter: true}}
	list := Membership{Version: 1, Members: append(founders[:2:2], Member{ID: 3, NonVoter: true})}
	standby := &storage{r: &Replica{cfg: Config{ID: 2, Members: founders}}}
	check := func(voters consensus.Seats) error {
		members := standby.journalMembers(epoch.Epoch{Number: 1})
		return Survivors{List: list, Standings: []Standing{
			{ID: 1, Error: "no process answers"},
			{ID: 2, Running: true, Voters: 0b1, Members: members, Epoch: 1, Last: consensus.Position{Index: 9}},
			{ID: 3, Running: true, Voters: 0b1, Members: 0b111},
		}}.Check(voters)
	}
	if err := check(0b110); err == nil || !strings.Contains(err.Error(), "before replica 3 was added") {
		t.Errorf("with replica 3: %v", err)
	}
	if err := check(0b010); err != nil {
		t.Errorf("without replica 3: %v", err)
	}
	standby.members.Store(&list)
	if err := check(0b110); err != nil {
		t.Errorf("the journal has the entry: %v", err)
	}
}
