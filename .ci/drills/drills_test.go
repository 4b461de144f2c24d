// Package drills_test is the stage drills of CI: each scenario runs once on real processes, and its
// report is checked. The folder's name keeps it out of go test ./...
package drills_test

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"exchange/internal/lab/drill"
	"exchange/internal/testprogram"
)

var program string

func TestMain(m *testing.M) { testprogram.Main(m, "exchange", &program) }

// run is one drill: its flags, and what its report must have besides the verdict pass.
type run struct {
	flags string
	has   func(r *drill.Report) bool
}

// runs are the drills of scenarios that need more than one run with the default flags. A scenario
// with several kinds of fault gets a run for each kind.
var runs = map[string][]run{
	"leader-kill": {{"--runs 3 --rate 500 --receivers", func(r *drill.Report) bool {
		return r.Runs == 3 && r.Acknowledged >= 100 && r.KillToFirstDecision.P50 > 0 && receiversAgree(r)
	}}},
	"leader-stop": {{"--runs 3 --rate 500", func(r *drill.Report) bool {
		return r.Runs == 3 && r.Acknowledged >= 100 && r.StopToFirstDecision.P50 > 0
	}}},
	"handover": {{"--runs 3 --rate 500", func(r *drill.Report) bool {
		return r.Runs == 3 && r.Acknowledged >= 100 && r.HandoverToFirstDecision.P50 > 0
	}}},
	"power-cut": {
		{"--runs 2 --rate 500", func(r *drill.Report) bool { return r.Acknowledged >= 50 && !countsLoss(r) }},
		{"--runs 1 --rate 500 --durability memory", func(r *drill.Report) bool { return r.Acknowledged >= 50 && countsLoss(r) }},
	},
	"corrupt-journal":   {{"--runs 1 --rate 500", func(r *drill.Report) bool { return r.Acknowledged >= 50 && !countsLoss(r) }}},
	"journal-loss":      {{"--runs 3 --rate 500", func(r *drill.Report) bool { return r.Runs == 3 && r.Acknowledged >= 50 }}},
	"operator-mistakes": {{"--runs 7 --rate 500", func(r *drill.Report) bool { return len(r.Mistakes) == 7 }}},
	"reference-data":    {{"--runs 3 --rate 300 --receivers", func(r *drill.Report) bool { return r.Runs == 3 }}},
	"auction-kill":      {{"--runs 4 --rate 100", func(r *drill.Report) bool { return r.Auctions >= 4 }}},
	"poison-order":      {{flags: "--runs 2"}},
}

// rejectsNothing are the scenarios in which the exchange has no reason to reject a request.
var rejectsNothing = map[string]bool{"leader-kill": true, "leader-stop": true, "handover": true}

func countsLoss(r *drill.Report) bool { return r.Loss != nil && len(r.Loss.Orders) == 1 }

func receiversAgree(r *drill.Report) bool {
	for _, receiver := range r.Receivers {
		if receiver.Orders == 0 || receiver.Differences != 0 || receiver.Messages == 0 {
			return false
		}
	}
	return len(r.Receivers) == 4
}

// manyProcessors is the GOMAXPROCS of every second drill, which its replicas inherit. Their event
// loops then have their own threads, as on the hosts of a venue.
const manyProcessors = "16"

func TestEachScenario(t *testing.T) {
	drills := 0
	for _, s := range drill.Scenarios {
		if s.NeedsOlder() { // the stage upgrade runs it
			continue
		}
		chosen := runs[s.Name]
		if chosen == nil {
			chosen = []run{{flags: "--runs 1"}}
		}
		for _, one := range chosen {
			drills++
			t.Run(s.Name, func(t *testing.T) {
				if drills%2 == 1 {
					t.Log("GOMAXPROCS is", manyProcessors)
					t.Setenv("GOMAXPROCS", manyProcessors)
				}
				if s.NeedsNetwork() {
					needNetworks(t)
				}
				checkRun(t, s.Name, one)
			})
		}
	}
}

func checkRun(t *testing.T, scenario string, one run) {
	dir := filepath.Join(t.TempDir(), "cluster")
	// Each new member replays all orders so far, which takes minutes on a busy machine.
	out := drillOutput(t, scenario+" "+one.flags+" --patience 5m --json", "--dir", dir)
	var r drill.Report
	if err := json.Unmarshal(out, &r); err != nil {
		t.Fatalf("%v:\n%s", err, out)
	}
	if r.Schema != "exchange.drill/v1" || r.Scenario != scenario || r.Verdict != "pass" || r.Acknowledged == 0 ||
		one.has != nil && !one.has(&r) {
		t.Errorf("the report lacks something:\n%s", out)
	}
	faults := r.Lost + r.Doubled + r.Diverged + r.FeedGaps + r.FeedContradictions + r.NumberFaults + r.Rejected
	if rejectsNothing[scenario] && faults != 0 {
		t.Errorf("the report counts faults or rejects:\n%s", out)
	}
	if rejectsNothing[scenario] && r.RingClients != 2 && runtime.GOOS == "linux" {
		t.Errorf("%d clients have traded over rings, want one of each protocol", r.RingClients)
	}
	if left, err := os.ReadDir(dir); !os.IsNotExist(err) {
		t.Errorf("left behind: %v, %v", left, err)
	}
}

func TestSiteLoss(t *testing.T) {
	needNetworks(t)
	out := string(drillOutput(t, "site-loss --runs 1 --clients 2 --rate 100 --orders 100 --delay 10ms --heartbeat 30ms --patience 3m"))
	if !strings.Contains(out, "cut off") || !strings.Contains(out, "every loss was within the lag that was shown") {
		t.Errorf("the report lacks something:\n%s", out)
	}
}

// needNetworks skips a drill whose replicas need networks of their own, unless root runs it.
func needNetworks(t *testing.T) {
	if err := drill.CanSeparate(); err != nil && os.Geteuid() == 0 {
		t.Fatal(err)
	} else if err != nil {
		t.Skip(err)
	}
}

// drillOutput runs a drill, which must pass, and returns its standard output.
func drillOutput(t *testing.T, words string, more ...string) []byte {
	ctx, cancel := context.WithTimeout(t.Context(), 15*time.Minute)
	defer cancel()
	c := testprogram.Command(ctx, program, append(strings.Fields("drill "+words), more...)...)
	var errs strings.Builder
	c.Stderr = &errs
	out, err := c.Output()
	if err != nil {
		t.Fatalf("drill %s: %v\n%s%s", words, err, out, &errs)
	}
	return out
}
