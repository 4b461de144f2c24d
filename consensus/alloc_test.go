package consensus

import (
	"testing"
	"time"
)

// A command causes no allocation, neither in Propose nor in Poll and Next on any replica. The log's
// ring buffer wraps around many times. So the run also covers heartbeats, WRITEs of the commit
// offset and of the stored indexes, and the reuse of the log.
func TestACommandAllocatesNothing(t *testing.T) {
	for _, size := range []int{3, 5} {
		commandsAllocateNothing(t, size)
	}
}

func commandsAllocateNothing(t *testing.T, size int) {
	s := newStage(t, size, calmFabric(), func(int) Config {
		c := smallConfig()
		c.DiskCopies = size/2 + 1
		return c
	})
	s.startAll()
	s.must("a leader", 20*time.Millisecond, func() bool { return s.leads(1, size-1) && !s.nodes[1].lead.draining })
	payload := make([]byte, 100)
	proposed, applied := 0, make([]uint64, size+1)
	commands := func(k int) {
		for done := proposed + k; proposed < done; {
			if _, err := s.nodes[1].Propose(payload); err == nil {
				proposed++
			} else if err != ErrBusy {
				t.Fatal(err)
			}
			if proposed%7 == 0 || proposed == done {
				for id := 1; id <= size; id++ {
					s.nodes[id].Poll(s.net.Now())
					for {
						e, ok := s.nodes[id].Next()
						if !ok {
							break
						}
						applied[id] = e.Index
					}
					s.nodes[id].SetStored(applied[id])
				}
				s.net.RunUntil(s.net.Now() + s.step)
			}
		}
	}
	commands(20_000) // warm up, so that the simulated transport's queues reach their full size
	laps := s.nodes[1].fuo.Offset / uint64(s.nodes[1].cfg.LogBytes)
	if allocs := testing.AllocsPerRun(1, func() { commands(5000) }); allocs != 0 {
		t.Errorf("%d replicas: %v allocations for 5000 commands", size, allocs)
	}
	if more := s.nodes[1].fuo.Offset/uint64(s.nodes[1].cfg.LogBytes) - laps; more < 50 {
		t.Errorf("the log was written over only %d times", more)
	}
	for id := 1; id <= size; id++ {
		if applied[id]+200 < uint64(proposed) {
			t.Errorf("replica %d has applied %d of %d", id, applied[id], proposed)
		}
		if d := s.nodes[id].Durable(); d+300 < uint64(proposed) {
			t.Errorf("replica %d takes %d of %d entries for durable", id, d, proposed)
		}
	}
}

// A single command also causes no allocation. Each command is proposed, committed, and applied by
// both followers before the next one begins.
func TestALoneCommandAllocatesNothing(t *testing.T) {
	s := newStage(t, 3, calmFabric(), func(int) Config { return smallConfig() })
	s.startAll()
	s.must("a leader", 20*time.Millisecond, func() bool { return s.leads(1, 2) && !s.nodes[1].lead.draining })
	payload := make([]byte, 64)
	one := func() {
		at, err := s.nodes[1].Propose(payload)
		if err != nil {
			t.Fatal(err)
		}
		for turns := 0; s.nodes[1].applied.Offset < at.Offset || s.nodes[2].applied.Offset < at.Offset || s.nodes[3].applied.Offset < at.Offset; turns++ {
			if turns > 100 {
				t.Fatal("not applied everywhere")
			}
			for id := 1; id <= 3; id++ {
				s.nodes[id].Poll(s.net.Now())
				for _, ok := s.nodes[id].Next(); ok; _, ok = s.nodes[id].Next() {
				}
			}
			s.net.RunUntil(s.net.Now() + s.step)
		}
	}
	for range 500 {
		one()
	}
	if allocs := testing.AllocsPerRun(1, func() {
		for range 1000 {
			one()
		}
	}); allocs != 0 {
		t.Errorf("%v allocations for 1000 commands", allocs)
	}
}
