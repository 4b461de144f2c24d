package server

import (
	"testing"
	"time"

	"exchange/book"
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
			var clock timeOfDay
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

// The schedule begins no day because the leader's clock alone says that it is time.
func TestADayBeginsByAMajorityOfClocks(t *testing.T) {
	d := openDay(t)
	r := d.r
	r.cfg.Day = config.Day{BeginsAt: "22:00", TimeZone: "UTC"}
	r.cfg.Members, r.plan = []config.Member{{ID: 1}, {ID: 2}, {ID: 3}}, hashPlan(r.cfg.Schedule())
	r.twins = newStateCheck(r)
	noon := time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC).UnixNano()
	d.time = noon
	d.give(book.Command{Kind: book.RaiseBehaviour, Code: book.KnownBehaviour(), ClientID: clientID("DAY1")})
	d.give(r.host.limits.Bounds().Command())
	begins := func(own int64, others ...int64) bool {
		ahead := func(wall int64) int64 { return wall - monotonic() }
		for i := range others {
			others[i] = ahead(others[i])
		}
		r.time.follow(ahead(own), true, others, 2)
		r.leading.queue = nil
		r.leading.beginDueDay(r, monotonic())
		return len(r.leading.queue) > 0 && r.leading.queue[0].Kind == book.NewDay
	}
	const hour = int64(time.Hour)
	if r.time.ahead.Store(noon + 11*hour - monotonic()); begins(noon+11*hour, noon) {
		t.Error("a day begins although two clocks differ and no majority agreed before")
	}
	r.twins.ahead[2] = noon + 11*hour + 5*clocksAgree - monotonic()
	if !begins(noon+11*hour, noon+11*hour+5*clocksAgree) {
		t.Error("no day begins although two clocks, some seconds apart, are past its time")
	}
	if clear(r.twins.ahead); begins(noon+11*hour, noon, noon) {
		t.Error("a day begins because the leader's clock has jumped")
	}
	if !begins(noon-11*hour, noon+11*hour, noon+11*hour) {
		t.Error("no day begins because the leader's clock is behind")
	}
	if !begins(noon+70*hour, noon+70*hour, noon+70*hour) {
		t.Error("no day begins after a weekend")
	}
}
