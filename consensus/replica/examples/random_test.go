package replicated

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"exchange/consensus/replica"
)

// faultRounds is how many faults each cluster gets. Use -count=N to test N times as many clusters.
const faultRounds = 8

// Replicas are killed, are paused and lose their journals in random order, while clients add to the
// sum.
func TestRandomFaults(t *testing.T) {
	for _, durability := range []string{replica.DurabilityMemory, replica.DurabilityDisk} {
		t.Run(durability, func(t *testing.T) {
			c := durable(t, "counter", durability)
			seed := uint64(time.Now().UnixNano())
			t.Logf("seed %d", seed)
			random := rand.New(rand.NewPCG(seed, 0))
			l := c.load()
			defer l.clients.Wait()
			defer l.stop.Store(true)
			for range faultRounds {
				for before := l.acknowledged.Load(); l.acknowledged.Load() < before+100; time.Sleep(time.Millisecond) {
				}
				c.fault(random, durability)
				c.sum(l, 1+random.IntN(3))
			}
			c.leader()
			for id := 1; id <= 3; id++ {
				c.sum(l, id)
			}
		})
	}
}

// fault injects one random fault into the cluster, and restarts the replicas that it has killed.
func (c *cluster) fault(random *rand.Rand, durability string) {
	order := random.Perm(3)
	pause := func(ms int) { time.Sleep(time.Duration(random.IntN(ms)) * time.Millisecond) }
	switch what := random.IntN(5); {
	case what == 0:
		id := order[0] + 1
		c.t.Logf("replica %d stands still", id)
		_ = c.processes[id].Process.Signal(syscall.SIGSTOP)
		pause(1500)
		_ = c.processes[id].Process.Signal(syscall.SIGCONT)
	case what == 1 && durability == replica.DurabilityDisk:
		c.leader()
		for id := 1; id <= 3; id++ {
			c.counts(id)
		}
		id := order[0] + 1
		c.t.Logf("replica %d loses its journal", id)
		c.kill(id)
		if err := os.RemoveAll(filepath.Join(c.dir, "journal", strconv.Itoa(id))); err != nil {
			c.t.Fatal(err)
		}
		c.start(id)
		c.leader()
		c.counts(id)
	default:
		dead := order[:1+random.IntN(3)]
		c.t.Logf("killed: %v of 0 to 2", dead)
		for _, i := range dead {
			c.kill(i + 1)
			pause(50)
		}
		for _, i := range dead {
			pause(1000)
			c.start(i + 1)
		}
	}
}
