//go:build long

package endtoend

import (
	"os"
	"strings"
	"testing"

	"exchange/internal/config"
)

// withStandby has a voter and the non-voters 2 and 3.
func withStandby(t *testing.T) *durable {
	return newDurable(t).withOUCH(func(c *config.Config) {
		c.Members = []config.Member{c.Members[0], c.Members[1].WithoutVote(), c.Members[2].WithoutVote()}
	})
}

func (d *durable) inStep(members int) {
	d.t.Helper()
	d.until("all members have all entries", func() bool {
		v := anyCluster.Look(d.addresses, false)
		if v.Leader == 0 || v.Following() != members || !v.AllServe() {
			return false
		}
		for _, st := range v.Answers() {
			if st.Commands != v.Status(v.Leader).Commands || st.StoredIndex != st.AppliedIndex {
				return false
			}
		}
		return true
	})
}

// The voter returns with an old copy of its journal, and the standby has the later orders.
func TestRecoverRecommendsWhatTheStandbyHas(t *testing.T) {
	t.Parallel()
	d := withStandby(t)
	d.startAll()
	d.inStep(3)
	d.end(1)
	old := t.TempDir()
	d.must(os.CopyFS(old, os.DirFS(d.journal(1))))
	d.start(1)
	d.inStep(3)
	d.enter("a", "b", "c")
	d.inStep(3)
	d.end(1)
	d.must(os.RemoveAll(d.journal(1)))
	d.must(os.CopyFS(d.journal(1), os.DirFS(old)))
	d.start(1)
	d.until("recover recommends a takeover", func() bool {
		out, _, _ := run(t, "", "recover", "-c", d.file[1])
		return strings.Contains(out, "recommended: --take-over 1,")
	})
	d.says(0, "recover", "--continue-from 1 loses", "(replica 2, from 20", "--take-over 1 loses 0 entries")
	d.says(1, "recover --continue-from 2", "--take-over 1 loses least")
	d.says(0, "recover --take-over 1 --yes", "have taken over")
	d.inStep(3)
	if v := anyCluster.Look(d.addresses, false); v.Status(1).Resting != 3 {
		t.Errorf("%d orders rest, want 3", v.Status(1).Resting)
	}
	d.says(0, "admin actions", "new-history by takeover")
}

func TestAnotherClusterAtAVotersAddressBlocksNoTakeOver(t *testing.T) {
	t.Parallel()
	d := withStandby(t)
	d.startAll()
	d.inStep(3)
	d.end(1)
	other := d.cfg[1]
	other.Cluster, other.Dir, other.Members = "other", t.TempDir(), other.Members[:1]
	d.launch(1, program, "serve", "-c", fileWith(t, other), "--found")
	d.until("the other cluster runs", func() bool {
		status, _ := d.ask(1, "/readyz")
		return status == 200
	})
	d.until("the standby takes over", func() bool {
		_, _, status := run(t, "", "recover", "-c", d.file[2], "--take-over", "2,3", "--yes")
		return status == 0
	})
}

func TestASmallNonVoterStaysOut(t *testing.T) {
	t.Parallel()
	d := withStandby(t)
	small := d.cfg[3]
	small.Limits.Orders = 20
	d.write(3, small)
	d.startAll()
	d.log[3].wait(t, "limits.orders", 1)
	d.until("replica 2 serves", func() bool {
		status, _ := d.ask(2, "/readyz")
		return status == 200
	})
	if v := anyCluster.Look(d.addresses, false); v.Status(1).OrdersLimit != 1000 {
		t.Errorf("the market has room for %d orders", v.Status(1).OrdersLimit)
	}
}

// Member 2 keeps no records, so it can never take those of member 1.
func TestAMemberDoesNotLeaveWithTheOnlyRecords(t *testing.T) {
	t.Parallel()
	d := withStandby(t)
	for _, id := range []int{2, 3} {
		c := d.cfg[id]
		c.Records.Days = 0
		d.write(id, c)
	}
	d.startAll()
	d.inStep(3)
	d.enter("a")
	d.says(0, "admin member promote 2")
	d.says(1, "admin member remove 1", "only member 1 has the daily records")
	d.says(0, "admin member remove 3")
}

func TestAStoppedMemberLeavesWithoutAWarningIfTheOthersHaveAllDays(t *testing.T) {
	t.Parallel()
	d := withStandby(t)
	d.startAll()
	d.inStep(3)
	d.end(3)
	out, said, _ := run(t, "", "admin", "member", "remove", "3", "-c", d.file[1])
	if !strings.Contains(out, "done: remove member 3") || strings.Contains(out, "warning") {
		t.Errorf("the others have all days: %s%s", out, said)
	}
}

func TestANonVoterThatCannotHoldTheOpenOrdersStaysOut(t *testing.T) {
	t.Parallel()
	s := newServed(t, func(c *config.Config) {
		c.Members = []config.Member{c.Members[0], c.Members[1].WithoutVote(), c.Members[2].WithoutVote()}
		c.Journal.SnapshotEntries, c.Journal.Snapshots, c.Journal.AwayBytes = 1, 1, 1
	})
	small := s.cfg[3]
	small.Limits.Orders = 16
	s.write(3, small)
	s.start(1)
	s.start(2)
	s.leader(3)
	s.buy(30)
	s.start(3)
	s.log[3].wait(t, "this non-voter stays out", 1)
}
