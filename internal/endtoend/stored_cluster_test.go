//go:build long

package endtoend

import (
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"exchange/book"
	"exchange/internal/admin"
	"exchange/internal/config"
)

// keepCluster writes the directories of three stopped replicas. Their snapshots and their later
// entries both have FIX and OUCH orders, trades, funds, a reused name and a setting of the time.
func keepCluster(t *testing.T, file string) {
	d := newDurable(t).withOUCH(func(*config.Config) {})
	d.startAll()
	d.until("cluster version 15", func() bool { return d.status().ClusterVersion >= book.TurnsVersion })
	d.allServe()
	d.exempt("P1", "P2")
	round := func(n, orders int) {
		guest := fmt.Sprint("GUEST", n)
		for _, command := range []string{
			fmt.Sprint("deposit P3 USD 100.25 --id round", n), fmt.Sprint("key add P3 --label round", n),
			"participant add " + guest, "participant remove --yes " + guest, "participant add " + guest,
			"set-time",
		} {
			d.admin("", strings.Fields(command)...)
		}
		var ids []string
		for i := range orders {
			ids = append(ids, fmt.Sprint("o", n, "-", i))
		}
		for i, m := range d.enter(ids...) {
			if m.ExecType != '0' {
				t.Fatalf("order %s: ExecType %c, %q", ids[i], m.ExecType, m.Text)
			}
		}
		succeeds(t, "sell ABC 5@10.00\nsell ABC 7@11.00\n", "client", "--ouch", "demo", "-c", d.file[1])
		d.receive(5)
	}
	// The first round is so long that its first client order ids are only on disk.
	round(1, 400)
	round(2, 5)
	d.Resting, d.FeedSession = d.status().Resting, d.status().FeedSession
	d.stopAll()
	d.pack(file, 1, 2, 3)
}

// pack moves the directories of stopped replicas into a file, with what their client knows.
func (d *durable) pack(file string, ids ...int) {
	dir, names := d.t.TempDir(), []string{"expected.json"}
	for _, id := range ids {
		name := fmt.Sprint("replica-", id)
		d.must(os.Rename(d.cfg[id].Dir, filepath.Join(dir, name)))
		names = append(names, name)
	}
	expected, _ := json.Marshal(d)
	d.must(os.WriteFile(filepath.Join(dir, "expected.json"), expected, 0o600))
	d.must(exec.Command("tar", append([]string{"-czf", file, "--owner=0", "--group=0", "-C", dir}, names...)...).Run())
}

// exempt lets firms trade on credit beside P3's funds. It asks replica 1 at this test's address,
// which a stored list of members may not have.
func (d *durable) exempt(firms ...string) {
	d.t.Helper()
	for _, firm := range firms {
		_, err := d.client(1).Perform(d.addresses, admin.At("/v1/participant/change"),
			url.Values{"name": {firm}, "without_cover": {"true"}})
		d.must(err)
	}
}

// keepOrdersOnCredit takes the operator's steps for stored data in which firms without a deposit
// have open orders. The market must be halted then, and stay so until the firms are exempt.
func (d *durable) keepOrdersOnCredit(firms ...string) {
	d.t.Helper()
	resume := func() error {
		_, err := d.client(1).Perform(d.addresses, admin.At("/v1/resume"), url.Values{})
		return err
	}
	uncovered := d.status().Uncovered
	if len(uncovered) > 0 {
		if err := resume(); err == nil || !strings.Contains(err.Error(), uncovered[0]) {
			d.t.Errorf("%q have orders without cover, and resume answers: %v", uncovered, err)
		}
	}
	d.exempt(firms...)
	if len(uncovered) > 0 {
		d.must(resume())
	}
}

func (d *durable) allServe() {
	d.t.Helper()
	d.until("all replicas serve", func() bool {
		v := anyCluster.Look(d.addresses, false)
		return v.Leader != 0 && v.AllServe()
	})
}

// KEEP_CLUSTER=FILE writes such a cluster with the program under test.
func TestStoredClustersOfReleasesContinue(t *testing.T) {
	if file := os.Getenv("KEEP_CLUSTER"); file != "" {
		keepCluster(t, file)
	}
	for _, name := range []string{"cluster-1bca3a00", "cluster-78b740cc", "cluster-da455184", "cluster-a069a170",
		"cluster-0c908b75", "cluster-b8da9bf9"} {
		t.Run(name, func(t *testing.T) { continueStoredCluster(t, name) })
	}
}

// continueStoredCluster starts a cluster that keepCluster has written, and checks all its contents.
func continueStoredCluster(t *testing.T, name string) {
	d := newDurable(t).withOUCH(func(*config.Config) {})
	d.startStored(name)
	s := d.status()
	if s.Resting != d.Resting || s.Trades != 10 || s.FeedSession != d.FeedSession {
		t.Errorf("%d orders rest after %d trades in the feed session %s, want %d after 10 in %s",
			s.Resting, s.Trades, s.FeedSession, d.Resting, d.FeedSession)
	}
	d.allServe()
	d.keepOrdersOnCredit("P1", "P2")
	answers := d.enter("o1-0", "o1-399", "o2-4", "new")
	for i, m := range answers[:3] {
		if m.ExecType != '8' || m.Reason != 6 {
			t.Errorf("repeated order %d: ExecType %c, %q", i+1, m.ExecType, m.Text)
		}
	}
	const storedOrders = 400 + 5 + 4 // The two rounds had 405 FIX orders and 4 OUCH orders.
	if m := answers[3]; m.ExecType != '0' || m.OrderID != storedOrders+1 {
		t.Errorf("a new order: ExecType %c, OrderID %d, %q", m.ExecType, m.OrderID, m.Text)
	}
	for n := 1; n <= 2; n++ {
		saysInOrder(t, d.admin("", "deposit", "P3", "USD", "100.25", "--id", fmt.Sprint("round", n)), "not again")
		saysInOrder(t, d.admin("", "key", "list"), fmt.Sprint("round", n))
		saysInOrder(t, d.admin("", "participant", "list"), fmt.Sprint("GUEST", n))
	}
	saysInOrder(t, d.admin("", "balances", "P3"), "USD", "200.5")
	saysInOrder(t, succeeds(t, "sell ABC 1@10.00\n", "client", "--ouch", "demo", "-c", d.file[1]), "filled 1@10.00")
}

// keepLastMember writes the directory of replica 1, after the other members have been removed. Its
// file epoch then has format 2, or format 3 if replica 1 has taken over from another site.
//
// Those formats store the members' addresses, but each test gets other ports. So only a replica
// that has no peers can start from such a directory in a test.
func keepLastMember(t *testing.T, file string, takeOver bool) {
	voter := 1
	if takeOver {
		voter = 2
	}
	d := newDurable(t).withOUCH(func(c *config.Config) {
		c.Members = slices.Clone(c.Members)
		for i, m := range c.Members {
			m.Site = "east"
			if m.ID != voter {
				m.Site = "west"
				m = m.WithoutVote()
			}
			c.Members[i] = m
		}
	})
	trade := func(through, round int) {
		script := "buy ABC 5@10.00\nsell ABC 2@10.00\n"
		succeeds(t, script, "client", "--ouch", "demo", "-c", d.file[through])
		succeeds(t, "", "admin", "deposit", "P3", "USD", "100.25", "--id", fmt.Sprint("round", round), "-c", d.file[through])
	}
	retry := func(args ...string) {
		d.until(strings.Join(args, " "), func() bool {
			_, _, status := run(t, "", append(args, "-c", d.file[1])...)
			return status == 0
		})
	}
	d.startAll()
	d.until("all follow under cluster version 15", func() bool {
		v := anyCluster.Look(d.addresses, false)
		return v.Following() == 3 && v.AllServe() && v.Status(1).ClusterVersion >= book.TurnsVersion
	})
	d.exempt("P1", "P2")
	trade(voter, 1)
	if takeOver {
		d.until("the other site has everything", func() bool {
			s := new(anyCluster.Look(d.addresses, false)).Status(voter)
			return s != nil && len(s.Standby) == 1 && s.Standby[0].LagEntries == 0
		})
		d.end(voter)
		retry("recover", "--take-over", "1", "--yes")
		retry("admin", "resume")
	}
	retry("admin", "member", "remove", "2")
	retry("admin", "member", "remove", "3")
	trade(1, 2)
	s := new(anyCluster.Look(d.addresses, false)).Status(1)
	d.Resting, d.FeedSession = s.Resting, s.FeedSession
	d.end(1)
	d.pack(file, 1)
}

// KEEP_FORMAT_2=FILE and KEEP_FORMAT_3=FILE write such directories with the program under test.
func TestStoredLastMembersContinue(t *testing.T) {
	for format, name := range map[int]string{2: "shrunk-cluster-1bca3a00", 3: "taken-over-cluster-1bca3a00"} {
		t.Run(name, func(t *testing.T) {
			if file := os.Getenv(fmt.Sprint("KEEP_FORMAT_", format)); file != "" {
				keepLastMember(t, file, format == 3)
			}
			d := newDurable(t).withOUCH(func(c *config.Config) { c.Members = c.Members[:1] })
			d.addresses = map[int]string{1: d.addresses[1]}
			d.must(os.Rename(filepath.Join(d.unpack(name), "replica-1"), d.cfg[1].Dir))
			epoch, err := os.ReadFile(filepath.Join(d.journal(1), "epoch"))
			d.must(err)
			saysInOrder(t, string(epoch), fmt.Sprintf(`{"format":%d,`, format))
			expectOutput(t, 0, []string{"journal", "verify", "-c", d.file[1]}, "no damage")
			d.start(1)
			d.allServe()
			s := new(anyCluster.Look(d.addresses, false)).Status(1)
			if s.Resting != d.Resting || s.Trades != 2 || s.FeedSession != d.FeedSession {
				t.Errorf("%d orders rest after %d trades in the feed session %s, want %d after 2 in %s",
					s.Resting, s.Trades, s.FeedSession, d.Resting, d.FeedSession)
			}
			// With -c, the commands would use the stored addresses instead of this test's.
			own := d.cfg[1].Members[0]
			_, balances := d.ask(1, "/v1/balances?participant=P3")
			saysInOrder(t, balances, "USD", "200.5")
			d.exempt("P1", "P2")
			_, err = d.client(1).Perform(d.addresses, admin.At("/v1/resume"), url.Values{})
			d.must(err)
			client := []string{"client", "--ouch", own.OUCH, "--username", "OUCH1", "--password", "secret"}
			saysInOrder(t, succeeds(t, "sell ABC 1@10.00\n", client...), "filled 1@10.00")
		})
	}
}
