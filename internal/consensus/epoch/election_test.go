package epoch

import "testing"

// ticksUntilLeaving returns for how many ticks member 1, which has lost its leader, stays in its
// epoch while member 3 asks it to leave for the next one. othersRun is how many of the two other
// members still run in the old epoch, also without a leader.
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
