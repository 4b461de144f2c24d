package epoch

import (
	"testing"

	"exchange/consensus"
)

var three = []int{1, 2, 3}

// tell delivers one member's Info to another member.
func tell(from, to *Member) {
	to.Step(Message{Kind: Tell, From: from.cfg.ID, To: to.cfg.ID, Info: from.Info()})
}

// stoppedAt returns a stopped member whose journal belongs to the first epoch and ends at index.
func stoppedAt(id int, index uint64) *Member {
	record := Record{Directory: 10, Begun: Epoch{Number: 1, Origin: Origin{Founded: 1}}, Log: 1, Entered: 1, Policy: Disk}
	return New(Config{ID: id, Members: three, Policy: Disk}, record, consensus.Position{Index: index})
}

// countsAfterALateMount starts replica 2 first with an empty directory, as if its disk were not
// mounted, and then with its real journal. Replica 1 hears from it both times. The function reports
// whether the cluster can still continue from that journal.
func countsAfterALateMount() bool {
	other, real := stoppedAt(1, 5), stoppedAt(2, 5)
	empty := New(Config{ID: 2, Members: three, Policy: Disk, Directory: 20, Ran: true}, Record{}, consensus.Position{})
	empty.record.Begun = other.record.Begun
	tell(empty, other)
	tell(other, real)
	tell(real, other)
	return real.Info().Counts && other.Enough()
}

func TestAnUnusedDirectoryReplacesNothing(t *testing.T) {
	if !countsAfterALateMount() {
		t.Error("the journal does not count after its disk is mounted")
	}
}

// oldCopyIsKnownAfterALoneStart reports whether replica 3 notices that replica 2 runs on an old
// copy of its directory. Replica 3 sees that replica 2 has entry 20, and then restarts while no
// other replica runs. When replica 2 returns, its journal ends at entry 10.
func oldCopyIsKnownAfterALoneStart() bool {
	m := stoppedAt(3, 20)
	tell(stoppedAt(2, 20), m)
	m.Note()
	m = New(m.cfg, m.Record(), m.last)
	m.Note()
	tell(stoppedAt(2, 10), m)
	return !m.Enough()
}

func TestProgressOfAbsentMembersIsKept(t *testing.T) {
	if !oldCopyIsKnownAfterALoneStart() {
		t.Error("two members continue with an old copy")
	}
}
