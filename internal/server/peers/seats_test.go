package peers

import (
	"testing"

	"exchange/internal/config"
)

// Non-voters do not count when the replicas compare their state hashes, schedules or clocks with a
// majority.
func TestOnlyVotersMakeAMajority(t *testing.T) {
	cfg := config.Default()
	for id := 4; id <= 7; id++ {
		cfg.Members = append(cfg.Members, config.MemberAt("127.0.0.1", 9100, id).WithoutVote())
	}
	s := monitorOf(&cfg, nil)
	if err := s.judge(1, map[int]string{1: "a", 2: "a", 3: "b", 4: "b", 5: "b", 6: "b", 7: "b"}); err != nil {
		t.Errorf("outvoted by members without a vote: %v", err)
	}
	if s.judge(2, map[int]string{1: "a", 2: "b", 3: "b"}) == nil {
		t.Error("two of three voters are no majority")
	}

	own, other := &Plan{Hash: "own"}, &Plan{Hash: "other"}
	other.BeginsAt = "17:00"
	s.plans = [17]*Plan{nil, own, own, other, other, other, other, other}
	if plan, agreed := s.PlanOfMajority(); plan != own || !agreed {
		t.Errorf("the schedule is %q, agreed: %v", plan.Hash, agreed)
	}

	clock := NewClock(0)
	clock.Follow(Readings{Own: 9 * clocksAgree, Voters: []int64{9 * clocksAgree, 0}, Majority: 2}, stoppedAt(0))
	if clock.Agreed() {
		t.Error("the clocks of one voter and of a member without a vote are a majority")
	}

}
