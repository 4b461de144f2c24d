package eventloop

import (
	"sync/atomic"
	"testing"
	"time"

	"exchange/internal/waitset"
)

// A replica's loop that sleeps in a set, without any timer, is woken for each byte.
func TestNoWakeUpIsLostInASet(t *testing.T) {
	for name, processors := range map[string]int{"replica's loop": 2, "threads": 8} {
		t.Run(name, func(t *testing.T) {
			echoBytes(t, connectEcho(t, runGroupInSet(t, processors)), 1000)
		})
	}
}

func runGroupInSet(t *testing.T, processors int) *Group {
	set, err := waitset.Open()
	if err != nil {
		t.Fatal(err)
	}
	start := time.Now()
	g := NewGroup(Config{
		Processors: processors, InboxCommands: 8, TickEvery: 1000 * time.Hour, WriteTimeout: 1000 * time.Hour,
		Wake: set.Wake, Monotonic: func() int64 { return int64(time.Since(start)) * 100 },
	})
	if err := g.Open(); err != nil {
		t.Fatal(err)
	}
	if _, err := g.WaitIn(set); err != nil {
		t.Fatal(err)
	}
	var stop atomic.Bool
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		for set.Begin(); !stop.Load(); set.Begin() {
			g.Poll(g.cfg.Monotonic())
			if g.Rest() {
				set.Wait(time.Hour, time.Hour)
			}
		}
	}()
	t.Cleanup(func() {
		stop.Store(true)
		set.Wake()
		<-stopped
		g.Close()
		set.Close()
	})
	return g
}
