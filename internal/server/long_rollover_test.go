package server

import (
	"strconv"
	"testing"
	"time"

	"exchange/internal/admin"
)

// A replica leaves its clients if none of their commands is committed for 5 s. But during a
// rollover the leader holds them back on purpose, and no other replica would serve them sooner.
func TestALongRolloverClosesNoConnection(t *testing.T) {
	const resting = 1500
	c := newVirtualCluster(t, allServe)
	a := c.logOn(1, "A", 1)
	for n := 1; n <= resting; n++ {
		a.order(strconv.Itoa(n))
	}
	a.await("150=0", resting)
	clients := []*fixPeer{c.logOn(2, "B", 1), c.logOn(3, "C", 1)}
	c.propose(admin.NewDay("DAY0000002", false))
	c.await("the rollover begins", func() bool { return c.market().NextDay() != "" })
	for _, p := range clients {
		p.order("1")
	}
	// Each batch of the old day's orders takes a second.
	for range 6 {
		c.all[1].Hold(true)
		c.run(time.Second)
		c.all[1].Hold(false)
		before := c.market().Resting()
		c.await("more orders end", func() bool { return c.market().Resting() < before })
	}
	if c.market().NextDay() == "" {
		t.Fatal("the rollover has ended too soon")
	}
	for _, p := range clients {
		p.undisturbed(1)
	}
}
