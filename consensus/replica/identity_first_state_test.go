package replica

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"exchange/internal/testnet"
)

// newTrioFrom runs a cluster of three whose initial state, before the first entry, is not empty. It
// stops the cluster, and then configures another initial state for replica 3.
func newTrioFrom(t *testing.T) (c *trio, want string) {
	c = newTrio(t, nil)
	c.first = [8]string{1: "7 first", 2: "7 first", 3: "7 first"}
	c.start(1, 2, 3)
	c.execute(5)
	c.equal()
	want = c.text(1)
	for id := 1; id <= 3; id++ {
		c.stop(id)
	}
	c.first[3] = "7 other"
	return c, want
}

func (c *trio) expectState(want string, ids ...int) {
	c.t.Helper()
	c.leader()
	for _, id := range ids {
		c.wait("a state", func() bool { return strings.Fields(c.text(id) + " -")[0] == strings.Fields(want)[0] })
		if got := c.text(id); got != want {
			c.t.Errorf("replica %d has the state %q, want %q", id, got, want)
		}
	}
}

func TestAJournalWithoutItsFirstSnapshotGetsTheClustersFirstState(t *testing.T) {
	if !testnet.Long {
		t.Skip("it takes seconds, and runs with the tag long")
	}
	t.Parallel()
	c, want := newTrioFrom(t)
	names, _ := filepath.Glob(filepath.Join(c.journal(3), "*.snapshot"))
	for _, name := range names {
		if err := os.Remove(name); err != nil {
			t.Fatal(err)
		}
	}
	c.start(1, 2, 3)
	c.expectState(want, 1, 2, 3)
}

func TestAnEmptyVoterGetsTheClustersFirstState(t *testing.T) {
	t.Parallel()
	c, want := newTrioFrom(t)
	if err := os.RemoveAll(c.journal(3)); err != nil {
		t.Fatal(err)
	}
	c.start(1, 3)
	cfg := &Config{Cluster: "trio", Members: c.members}
	c.wait("the order is taken", func() bool {
		all := Survey(context.Background(), cfg)
		return all[2].Error == "" && all[0].Error == "" && ContinueFrom(context.Background(), cfg, all[0]) == nil
	})
	c.expectState(want, 1, 3)
}

func TestFoundersWithOtherFirstStatesDoNotStart(t *testing.T) {
	t.Parallel()
	c := newTrio(t, nil)
	c.first = [8]string{1: "7 first", 2: "7 other"}
	c.start(1)
	c.wait("replica 1 waits", func() bool { return c.services[1].Replica().Waits() != "" })
	c.start(2)
	if err := <-c.ended[2]; err == nil || !strings.Contains(err.Error(), "replica 1 begins with another state") {
		t.Error(err)
	}
	c.ended[2] <- nil
}
