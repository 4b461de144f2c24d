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
