package epoch

import (
	"testing"

	"exchange/consensus"
)

// An empty member has learned of another cluster first. It must move to the cluster of the member
// that has an operator's request, because that member cannot begin a ballot without it.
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
