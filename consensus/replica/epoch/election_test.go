package epoch

import "testing"

// ticksUntilLeaving returns for how many ticks a member without a leader stays in its epoch, while
// another member prepares the next epoch. othersRun is how many other members still run, also
// without a leader.
func ticksUntilLeaving(othersRun int) (ticks int) {
	one, others := stoppedAt(1, 10), []*Member{stoppedAt(2, 10), stoppedAt(3, 10)}
	for _, m := range append(others[:othersRun:othersRun], one) {
		m.Runs()
		m.Lives(true)
		m.Lives(false)
	}
	for ; !one.Leave() && ticks < 1000; ticks++ {
		for _, m := range others {
			tell(m, one)
		}
		one.Step(Message{Kind: Prepare, From: 3, To: 1, Info: others[1].Info(), Epoch: 2, Ballot: Ballot(0).next(3)})
		one.Tick()
	}
	return ticks
}

func TestASlowElectionDoesNotEndTheEpoch(t *testing.T) {
	for othersRun, want := range []int{searchTimeout, searchTimeout + election, searchTimeout + election} {
		if got := ticksUntilLeaving(othersRun); got != want {
			t.Errorf("%d others run: the member leaves after %d ticks, want %d", othersRun, got, want)
		}
	}
}
