package peers

import (
	"testing"
	"time"

	"exchange/consensus/replica"
	"exchange/internal/config"
)

// The time of day follows a jump of clocks only if a majority of them jumps.
func TestTimeOfDayFollowsAMajorityOfClocks(t *testing.T) {
	const hour = int64(time.Hour)
	const near = clocksAgree / 2
	cases := []struct {
		name   string
		own    int64
		others []int64 // those that have answered
		of     int     // replicas
		want   int64   // 0: the time goes on as it was
		agreed bool
	}{
		{"all agree", near, []int64{0, 1}, 3, near, true},
		{"this clock jumps ahead", 24 * hour, []int64{0, 1}, 3, 0, true},
		{"this clock jumps back", -24 * hour, []int64{0, 1}, 3, 0, true},
		{"another one jumps", near, []int64{24 * hour, 1}, 3, near, true},
		{"all jump: the hosts were suspended", 24 * hour, []int64{24*hour + 1, 24*hour + 2}, 3, 24 * hour, true},
		{"the others jump: this clock is wrong", 0, []int64{hour, hour + 1}, 3, hour, true},
		{"one against one", 24 * hour, []int64{0}, 3, 0, false},
		{"nobody has answered", 24 * hour, nil, 3, 0, false},
		{"two of five against two", 24 * hour, []int64{24 * hour, 0, 0}, 5, 0, false},
		{"a single replica", 24 * hour, nil, 1, 24 * hour, true},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			var clock Clock
			jumped := clock.follow(c.own, true, c.others, c.of/2+1)
			if got := clock.ahead.Load(); got != c.want {
				t.Errorf("the time is %v off", time.Duration(got-c.want))
			}
			if clock.agreed.Load() != c.agreed {
				t.Errorf("agreed: %v", !c.agreed)
			}
			if jumped != (c.want != c.own || !c.agreed) {
				t.Errorf("jumped: %v", jumped)
			}
		})
	}
}

// A day begins when the time of day has reached its time, and a majority of the clocks has too.
func TestATimeIsReachedByAMajorityOfClocks(t *testing.T) {
	const hour = int64(time.Hour)
	cfg := config.Default()
	s, clock := monitorOf(&cfg, nil), new(Clock)
	noon := time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC).UnixNano()
	reached := func(own int64, others ...int64) bool {
		for i := range others {
			others[i] -= replica.Now()
		}
		clock.follow(own-replica.Now(), true, others, 2)
		return clock.Now() >= noon+10*hour && (clock.Agreed() || s.ClocksReached(noon+10*hour))
	}
	if clock.ahead.Store(noon + 11*hour - replica.Now()); reached(noon+11*hour, noon) {
		t.Error("a day begins although two clocks differ and no majority agreed before")
	}
	s.ahead[2] = noon + 11*hour + 5*clocksAgree - replica.Now()
	if !reached(noon+11*hour, noon+11*hour+5*clocksAgree) {
		t.Error("no day begins although two clocks, some seconds apart, are past its time")
	}
	if clear(s.ahead); reached(noon+11*hour, noon, noon) {
		t.Error("a day begins because the leader's clock has jumped")
	}
	if !reached(noon-11*hour, noon+11*hour, noon+11*hour) {
		t.Error("no day begins because the leader's clock is behind")
	}
	if !reached(noon+70*hour, noon+70*hour, noon+70*hour) {
		t.Error("no day begins after a weekend")
	}
}
