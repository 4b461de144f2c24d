package replicated

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"exchange/consensus/replica"
)

// durable starts three replicas of a program, with journals.
func durable(t *testing.T, name, durability string) *cluster {
	c := begin(t, name)
	c.settings = []string{"-journal", filepath.Join(c.dir, "journal"), "-durability", durability}
	c.bootstrap()
	c.leader()
	return c
}

// load is a set of clients, one for each replica, that keep adding 1 to the sum.
type load struct {
	sent, acknowledged atomic.Int64
	highest            atomic.Int64 // the highest sum that a client has seen
	stop               atomic.Bool
	clients            sync.WaitGroup
}

func (c *cluster) load() *load {
	l := &load{}
	for id := 1; id <= 3; id++ {
		l.clients.Go(func() {
			for !l.stop.Load() {
				conn, err := net.Dial("tcp", fmt.Sprintf("127.0.0.1:%d", c.port+id))
				if err != nil {
					time.Sleep(10 * time.Millisecond)
					continue
				}
				l.client(conn)
				conn.Close()
			}
		})
	}
	return l
}

func (l *load) client(conn net.Conn) {
	for answers := bufio.NewScanner(conn); !l.stop.Load(); {
		_ = conn.SetDeadline(time.Now().Add(10 * time.Second))
		l.sent.Add(1)
		if _, err := fmt.Fprintln(conn, 1); err != nil || !answers.Scan() {
			return
		}
		sum, _ := strconv.ParseInt(answers.Text(), 10, 64)
		l.acknowledged.Add(1)
		for old := l.highest.Load(); sum > old && !l.highest.CompareAndSwap(old, sum); old = l.highest.Load() {
		}
	}
}

// sum checks that the sum includes every acknowledged addition, and no addition twice.
func (c *cluster) sum(l *load, id int) {
	c.t.Helper()
	acknowledged, highest := l.acknowledged.Load(), l.highest.Load()
	sum, err := strconv.ParseInt(c.ask(id, "0"), 10, 64)
	if sent := l.sent.Load(); err != nil || sum < highest || sum < acknowledged || sum > sent {
		c.t.Fatalf("the sum is %d (%v); %d were sent and %d acknowledged, the highest sum that a client saw is %d", sum, err, sent, acknowledged, highest)
	}
}

// All three replicas are killed at once under load, and started again. The sum still includes every
// acknowledged addition.
func TestNothingIsLostWhenAllAreKilled(t *testing.T) {
	for _, durability := range []string{replica.DurabilityMemory, replica.DurabilityOneDisk, replica.DurabilityDisk} {
		t.Run(durability, func(t *testing.T) {
			c := durable(t, "counter", durability)
			l := c.load()
			defer l.clients.Wait()
			defer l.stop.Store(true)
			for range 3 {
				for before := l.acknowledged.Load(); l.acknowledged.Load() < before+500; time.Sleep(10 * time.Millisecond) {
				}
				for id := 1; id <= 3; id++ {
					_ = c.processes[id].Process.Kill()
				}
				began := time.Now()
				for id := 1; id <= 3; id++ {
					_ = c.processes[id].Wait()
					c.start(id)
				}
				c.sum(l, 1)
				t.Logf("%d acknowledged, and served again after %v", l.acknowledged.Load(), time.Since(began).Round(time.Millisecond))
				c.leader()
			}
		})
	}
}

// A signal stops a replica in an orderly way, so that it frees its shared memory.
func TestASignalStopsAReplica(t *testing.T) {
	for _, name := range []string{"counter", "kv"} {
		c := durable(t, name, replica.DurabilityDisk)
		for id := 1; id <= 3; id++ {
			_ = c.processes[id].Process.Signal(os.Interrupt)
			if err := c.processes[id].Wait(); err != nil {
				t.Errorf("replica %d of %s: %v", id, name, err)
			}
		}
	}
}

// Two replicas die one after the other, and the third cannot continue alone. When the two are back,
// all three continue.
func TestTwoAreKilled(t *testing.T) {
	c := durable(t, "counter", replica.DurabilityMemory)
	l := c.load()
	defer l.clients.Wait()
	defer l.stop.Store(true)
	for l.acknowledged.Load() < 500 {
		time.Sleep(10 * time.Millisecond)
	}
	first := c.leader()
	c.kill(first)
	second := first%3 + 1
	c.sum(l, second)
	c.kill(second)
	c.start(first)
	c.start(second)
	c.leader()
	for id := 1; id <= 3; id++ {
		c.sum(l, id)
	}
}

// A replica that has lost its journal fetches the state from the others. Its new journal then
// protects committed entries again, so the other two replicas may be killed.
func TestOneJournalIsLost(t *testing.T) {
	c := durable(t, "kv", replica.DurabilityDisk)
	c.want(1, "SET color blue", "OK")
	lost := c.leader()
	c.kill(lost)
	if err := os.RemoveAll(filepath.Join(c.dir, "journal", strconv.Itoa(lost))); err != nil {
		t.Fatal(err)
	}
	other := lost%3 + 1
	c.want(other, "SET size large", "OK")
	c.start(lost)
	c.leader()
	c.counts(lost)
	for id := 1; id <= 3; id++ {
		c.kill(id)
	}
	// A majority is enough, even if it includes the replica that had lost everything.
	c.start(lost)
	c.start(other)
	c.want(lost, "GET color", "blue")
	c.want(other, "GET size", "large")
	c.start(6 - lost - other)
	c.leader()
}

// counts waits until the replica's journal has synced all entries whose answers may have been sent.
func (c *cluster) counts(id int) {
	c.t.Helper()
	var last replica.Status
	for until := time.Now().Add(time.Minute); time.Now().Before(until); time.Sleep(10 * time.Millisecond) {
		last, _ = c.status(id)
		if last.Stored > 0 && last.Stored >= last.Released {
			return
		}
	}
	c.t.Fatalf("the journal of replica %d does not count: %+v", id, last)
}

// With the durability policy "memory", a lost journal may be the only one that had an entry. So the
// replicas wait until an operator names the replica to continue from.
func TestOperatorChoosesWhereToContinue(t *testing.T) {
	c := durable(t, "counter", replica.DurabilityMemory)
	c.want(1, "42", "42")
	for id := 1; id <= 3; id++ {
		c.kill(id)
	}
	if err := os.RemoveAll(filepath.Join(c.dir, "journal", "3")); err != nil {
		t.Fatal(err)
	}
	stopped, err := replica.Inspect(filepath.Join(c.dir, "journal", "1"))
	if err != nil || stopped.ID != 1 || !stopped.Unbroken || stopped.Last.Index == 0 {
		t.Fatalf("the stopped replica 1: %+v, %v", stopped, err)
	}
	for id := 1; id <= 3; id++ {
		c.start(id)
	}
	cfg := replica.Config{Cluster: "counter"}
	for id := 1; id <= 3; id++ {
		cfg.Members = append(cfg.Members, replica.Member{ID: id, State: fmt.Sprintf("127.0.0.1:%d", c.port+3+id)})
	}
	var all []replica.Standing
	for until := time.Now().Add(time.Minute); time.Now().Before(until); time.Sleep(10 * time.Millisecond) {
		all = replica.Survey(context.Background(), &cfg)
		if all[0].Waits != "" && all[1].Waits != "" && all[2].Waits != "" {
			break
		}
	}
	if all[0].Waits == "" || all[0].Lives || all[0].Epoch != 1 || all[2].Epoch != 0 {
		t.Fatalf("with one journal lost: %+v", all)
	}
	t.Log(all[0].Waits)
	best := all[0]
	if all[1].Last.Index > best.Last.Index {
		best = all[1]
	}
	if entries, why := replica.MayBeLost(all, best.ID); entries != 0 || why == "" {
		t.Errorf("lost if it continues from replica %d: %d, %q", best.ID, entries, why)
	}
	if err := replica.ContinueFrom(context.Background(), &cfg, all[2]); err == nil {
		t.Error("the cluster continues from an empty replica")
	}
	if err := replica.ContinueFrom(context.Background(), &cfg, best); err != nil {
		t.Fatal(err)
	}
	c.leader()
	c.want(3, "0", "42")
}
