//go:build long

package endtoend

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"exchange/internal/admin"
	"exchange/internal/config"
	"exchange/internal/ledger"
)

// twoSites puts the only voter at one site, and two non-voters at another. FIRM1 buys on credit.
func twoSites(c *config.Config) {
	c.Members[1], c.Members[2] = c.Members[1].WithoutVote(), c.Members[2].WithoutVote()
	c.Members[0].Site, c.Members[1].Site, c.Members[2].Site = "east", "west", "west"
	c.ParticipantLimits = map[string]config.ParticipantLimits{"FIRM1": {WithoutCover: true}}
}

// The steps of docs/operate/second-site.md, with one voter at the first site and two members at the
// second.
func TestASecondSiteTakesOver(t *testing.T) {
	t.Parallel()
	s := newServed(t, twoSites)
	follow := func(leader int) {
		t.Helper()
		s.until("all follow, and the other site has everything", func() bool {
			v := anyCluster.Look(s.addresses, false)
			st := v.Status(v.Leader)
			return v.Following() == 3 && st != nil && (v.Leader == 1) == (leader == 1) && len(st.Standby) == 1 && st.Standby[0].LagEntries == 0
		})
	}
	takeOver := []string{"recover", "-c", s.file[2], "--take-over", "2,3"}
	s.startAll()
	follow(1)
	s.buy(5)
	s.admin("", "deposit", "FIRM2", "USD", "1", "--id", "wire-0")
	follow(1)
	expectOutput(t, 0, []string{"status", "-c", s.file[1]},
		"site west: a site failover to the replicas 2, 3 would lose at most")
	expectOutput(t, 1, append(takeOver, "--yes"), "west")
	refused(t, 2, []string{"recover", "-c", s.file[2], "--take-over", "2,2"}, "each once")
	refused(t, 2, []string{"recover", "-c", s.file[2], "--yes"}, "belongs to --take-over")
	refused(t, 1, []string{"recover", "-c", s.file[1], "--lost", t.TempDir()}, "knows of no site failover")

	s.end(2, 3)
	s.buy(3)
	s.admin("", "deposit", "FIRM2", "USD", "1", "--id", "wire-0") // a repetition is no loss
	s.admin("", "deposit", "FIRM2", "USD", "12.5", "--id", "wire-1")
	if lag, _ := figure(s.scrape(1), "exchange_standby_lag_entries"); lag < 2 {
		t.Errorf("the lag is %v entries", lag)
	}
	s.end(1)
	s.start(2)
	s.start(3)
	s.until("the survivors show what they have", func() bool {
		_, _, status := run(t, "", takeOver...)
		return status == 0
	})
	expectOutput(t, 0, []string{"recover", "-c", s.file[2]}, "2*", "--take-over")
	expectOutput(t, 0, takeOver, "the longest journal is that of replica", "nothing was changed")
	expectOutput(t, 0, append(takeOver, "--yes"), "the replicas 2, 3 have taken over")
	v := anyCluster.Look(s.addresses, false)
	s.until("the market continues halted", func() bool {
		v = anyCluster.Look(s.addresses, false)
		return v.Leader != 0 && v.Status(v.Leader).Halted
	})
	if st := v.Status(v.Leader); st.Resting != 5 || st.Orders != 5 {
		t.Errorf("%d orders rest and %d are counted, want 5", st.Resting, st.Orders)
	}
	expectOutput(t, 0, []string{"admin", "resume", "-c", s.file[2]})
	if rejected := s.buy(2); rejected > 0 {
		t.Errorf("%d orders are rejected", rejected)
	}
	expectOutput(t, 0, []string{"admin", "trade", "list", "-c", s.file[2]})

	s.start(1)
	follow(2)
	checkLost(t, s.file[1])
	expectOutput(t, 0, []string{"admin", "member", "hand-over", "1", "-c", s.file[1]}, "promote member 1", "demote member 3")
	follow(1)
	if v := s.survey(); !v.Agree || v.Status(1).Resting != 7 {
		t.Errorf("agree: %v; %d orders rest, want 7", v.Agree, v.Status(1).Resting)
	}
	expectOutput(t, 0, []string{"admin", "member", "move", "3", "--site", "north", "-c", s.file[1]})
	expectOutput(t, 0, []string{"admin", "member", "list", "--json", "-c", s.file[1]}, "north")
}

// Replica 1 is away while 2 and 3 take over, and then 2 alone.
func TestAReplicaMissesTwoTakeOvers(t *testing.T) {
	t.Parallel()
	s := newServed(t, twoSites)
	follow := func(n int) {
		t.Helper()
		s.until("the replicas follow", func() bool {
			v := anyCluster.Look(s.addresses, false)
			return v.Leader != 0 && v.Following() == n
		})
	}
	takeOver := func(voters string) {
		t.Helper()
		command := []string{"recover", "-c", s.file[2], "--take-over", voters}
		s.until("the survivors can take over", func() bool {
			_, _, status := run(t, "", command...)
			return status == 0
		})
		expectOutput(t, 0, append(command, "--yes"), "have taken over")
	}
	// newestRow returns the id and the transfer of FIRM2's newest ledger row.
	newestRow := func(flags ...string) (id ledger.ID, transfer string) {
		t.Helper()
		var page admin.LedgerPage
		s.until("the ledger is read", func() bool {
			out, _, status := run(t, "", append([]string{"admin", "ledger", "FIRM2", "--json", "-c", s.file[2]}, flags...)...)
			return status == 0 && json.Unmarshal([]byte(out), &page) == nil && len(page.Rows) > 0
		})
		id, _ = ledger.ParseID(page.Rows[0].ID)
		return id, page.Rows[0].TransferID
	}
	s.startAll()
	follow(3)
	s.admin("", "deposit", "FIRM2", "USD", "1", "--id", "wire-0")
	s.until("the other site has everything", func() bool {
		v := anyCluster.Look(s.addresses, false)
		st := v.Status(1)
		return st != nil && len(st.Standby) == 1 && st.Standby[0].LagEntries == 0
	})
	s.end(2, 3)
	s.buy(3)
	s.admin("", "deposit", "FIRM2", "USD", "12.5", "--id", "wire-1")
	lost, _ := newestRow()
	s.end(1)
	s.start(2)
	s.start(3)
	takeOver("2,3")
	follow(2)
	expectOutput(t, 0, []string{"admin", "deposit", "FIRM2", "USD", "2", "--id", "wire-2", "-c", s.file[2]})
	s.end(3)
	takeOver("2")
	follow(1)
	if id, transfer := newestRow(); transfer != "wire-2" || id.Index < 1<<36 {
		t.Errorf("the newest row is %v of %s, and a lost one was %v", id, transfer, lost)
	}
	if _, transfer := newestRow("--after", lost.String()); transfer != "wire-0" {
		t.Errorf("the row before the lost one is that of %s", transfer)
	}
	s.start(1)
	follow(2)
	checkLost(t, s.file[1])
	var out string
	id, _ := newestRow()
	s.until("replica 1 exports the new row", func() bool {
		out, _, _ = run(t, "", "ledger", "-c", s.file[1])
		return strings.Contains(out, ","+id.String()+",")
	})
	if strings.Contains(out, "wire-1") {
		t.Errorf("replica 1 exports the lost row:\n%s", out)
	}
}

func checkLost(t *testing.T, file string) {
	t.Helper()
	command := []string{"recover", "-c", file, "--lost", t.TempDir()}
	out, said, _ := run(t, "", append(command, "--json")...)
	var answer struct {
		Written []struct {
			Folder                    string
			Orders, Trades, Transfers int
		}
	}
	if err := json.Unmarshal([]byte(out), &answer); err != nil || len(answer.Written) != 1 {
		t.Fatalf("%v: %s%s", err, out, said)
	}
	lost := answer.Written[0]
	transfers, _ := os.ReadFile(filepath.Join(lost.Folder, "transfers.csv"))
	if lost.Orders != 3 || lost.Trades != 0 || lost.Transfers != 1 || !strings.Contains(string(transfers), ",wire-1,deposit,FIRM2,USD,12.5") {
		t.Errorf("%+v, with the transfers\n%s", lost, transfers)
	}
	expectOutput(t, 0, command, "was written before")
}
