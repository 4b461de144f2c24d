package epoch

import (
	"testing"

	"exchange/consensus"
)

// On a busy disk, storing a promise can take longer than the timeout of the first ballot.
func TestSlowMembersBeginAnEpoch(t *testing.T) {
	// delay is how many ticks each message takes.
	for _, delay := range []int{1, attempt / 2, attempt, 4 * attempt} {
		members, arrives := map[int]*Member{}, map[int][]Message{}
		for id := 1; id <= 3; id++ {
			members[id] = New(Config{ID: id, Members: []int{1, 2, 3}, Policy: Disk}, Record{}, consensus.Position{})
		}
		started := 0
		for tick := 1; tick < 200*attempt && started < len(members); tick++ {
			for _, message := range arrives[tick] {
				members[message.To].Step(message)
			}
			delete(arrives, tick)
			started = 0
			for id := 1; id <= 3; id++ {
				m := members[id]
				m.Tick()
				m.Save()
				arrives[tick+delay] = append(arrives[tick+delay], m.Messages()...)
				if m.Start() != nil {
					started++
				}
			}
		}
		if started < len(members) {
			t.Errorf("with a delay of %d ticks, %d members start", delay, started)
		}
	}
}

func TestARepeatedAcceptNeedsNoWrite(t *testing.T) {
	m, coordinator := stoppedAt(1, 10), stoppedAt(2, 10).Info()
	accept := Message{Kind: Accept, From: 2, To: 1, Info: coordinator, Epoch: 2, Ballot: Ballot(0).next(2), Base: coordinator.Last}
	for _, want := range []bool{true, false} {
		m.Step(accept)
		_, writes := m.Save()
		if answers := m.Messages(); writes != want || len(answers) != 1 || answers[0].Kind != Accepted {
			t.Errorf("writes %v, want %v; answers %+v", writes, want, answers)
		}
	}
}

// Member 3 has the longest journal. It promises, and fails before anyone has fetched its entries.
func TestABaseThatNobodyHasIsGivenUp(t *testing.T) {
	members := []*Member{stoppedAt(1, 10), stoppedAt(2, 10), stoppedAt(3, 10)}
	members[2].Stored(consensus.Position{Index: 11})
	for tick := 0; tick < 10*fetching && members[0].Start() == nil; tick++ {
		if _, wants := members[0].Wants(); wants {
			members = members[:2]
		}
		for _, m := range members {
			m.Tick()
			for _, out := range m.Messages() {
				if out.To <= len(members) {
					members[out.To-1].Step(out)
				}
			}
		}
	}
	if s := members[0].Start(); len(members) != 2 || s == nil || s.Epoch.Base.Index != 10 {
		t.Errorf("%d members start with %+v", len(members), s)
	}
}
