package epoch

import (
	"testing"

	"exchange/consensus"
)

// A member with an empty journal has learned of cluster A. An operator then asks a member of
// cluster B to continue from its own journal. The empty member must move to cluster B, because the
// chosen member cannot begin a vote on a new epoch alone.
func TestAnOrderReachesAnEmptyMemberOfAnotherCluster(t *testing.T) {
	of := func(id int, founded, log uint64) *Member {
		record := Record{Directory: log, Begun: Epoch{Number: 1, Origin: Origin{Founded: founded}}, Log: log, Entered: log}
		return New(Config{ID: id, Members: []int{1, 2, 3}, Policy: Disk}, record, consensus.Position{})
	}
	chosen, empty := of(1, 5, 1), of(3, 6, 0)
	chosen.Continue()
	chosen.Tick()
	for _, out := range chosen.Messages() {
		if out.To == 3 {
			empty.Step(out)
		}
	}
	if empty.Begun() != chosen.Begun() {
		t.Errorf("the empty member is in %+v, want %+v", empty.Begun(), chosen.Begun())
	}
}
