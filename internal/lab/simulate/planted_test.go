//go:build planted

package simulate

import (
	"fmt"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"

	"exchange/internal/planted"
)

// plantedBugs are those that simulations have to find. consensus/planted_test.go has more, which
// need a test of their own.
var plantedBugs = []string{
	// consensus
	"no revocation", "grant before revoke",
	"elected by a minority", "proposal number reused", "followers not updated", "tails not read", "lowest number adopted", "one entry of a tail",
	"acknowledge before majority", "failed write counts", "apply above commit",
	"commit offset learnt elsewhere", "canary ignored", "purged too early", "restarted replica votes", "learner counts",
	"commit word believed at once", "number not at a majority", "request served twice", "kept entries have a gap",
	"promise of a dead incarnation", "all have to let it in", "the dead hold the log",
	// book
	"wall clock in apply", "map order in matching", "last come first served", "replacement keeps its price", "fill or kill fills in part",
	"outbound number skipped", "snapshot without the ids of the day", "a new order passes the backlog",
	// server
	"snapshot without its index", "reports not taken over", "feed not taken over", "older ids are not looked for",
	// sessions
	"reports before a reset are dropped", "a refused Logon ends an absence", "two logins have one session",
	"a Logon that is being checked is an absence", "sent again before it was sent", "a UserRefNum counts twice",
	// reference data
	"an order keeps the ticks of an old revision", "orders that do not fit are kept", "a moved session keeps its orders",
	// phases
	"an auction ignores the reference price", "sells pass the corridor", "a cancelled trade stays in the position",
	"phases are looked at once a second", "a correction becomes the last price",
	// protections
	"orders trade after their end", "an auction does not wait for expiries",
	"market orders pass the collar in an auction", "orders count at their own prices",
	"open orders do not count for the day's value",
	// large orders
	"orders trade after their mass cancel", "a waiting order outlives its mass cancel",
	"pieces trade before what is overdue", "pieces trade while a day is due",
	// omnibus participants
	"customers count as one",
	// clocks
	"a leader goes by its own clock at a start", "the market follows any jump of the clocks",
	"a point that is due undoes an operator's phase",
	// funds
	"participants without funds pay nothing", "a repeated transfer is booked again", "a sell needs no cover",
	// days
	"old numbers are let in", "requests from before a reset are carried out", "a lost Logout lets old numbers in",
	"reports made while away are forgotten", "orders are taken while a day is due", "the schedule ignores summer time",
	"a changed schedule holds for the past", "a late Logon dates the reset back",
}

// plantedSeeds is within how many seeds each must be found.
const plantedSeeds = 1000

// firstSeeds are tried before all others, for bugs that few seeds show: with FIX clients on one
// day, first without habits and then with them, then with all but gateways, then with all.
var firstSeeds = map[string]uint64{
	"number not at a majority": 211, "request served twice": 66, "kept entries have a gap": 101,
	"reports before a reset are dropped": 27, "sent again before it was sent": 20,
	"participants without funds pay nothing": 152, "a repeated transfer is booked again": 32, "a sell needs no cover": 92,
	"pieces trade before what is overdue": 409,
	// Few seeds have an omnibus participant.
	"customers count as one": 312,
	// These were real faults.
	"a late Logon dates the reset back": 532, "a lost Logout lets old numbers in": 7,
}

// playKnownSeed plays a seed without the bug and then with it, and leaves the bug planted. The
// first run must pass, or a violation in the second would say nothing about the bug.
func playKnownSeed(t *testing.T, bug string, seed uint64, o Options) Result {
	t.Helper()
	if seed > plantedSeeds {
		t.Errorf("%s: its seed %d is not among the first %d", bug, seed, plantedSeeds)
	}
	planted.Plant("")
	if r := Run(seed, o); r.Violation != "" {
		t.Errorf("%s: seed %d fails without the bug, with %+v: %s", bug, seed, o, r.Violation)
	}
	planted.Plant(bug)
	return Run(seed, o)
}

// firstFound plays seeds, some at a time, and gives the lowest one that has a violation.
func firstFound(last uint64, o Options) (found Result) {
	var next atomic.Uint64
	var mu sync.Mutex
	var wait sync.WaitGroup
	lowest := last + 1
	for range runtime.GOMAXPROCS(0) {
		wait.Go(func() {
			for {
				seed := next.Add(1)
				mu.Lock()
				done := seed >= lowest
				mu.Unlock()
				if done {
					return
				}
				if r := Run(seed, o); r.Violation != "" {
					mu.Lock()
					if seed < lowest {
						lowest, found = seed, r
					}
					mu.Unlock()
				}
			}
		})
	}
	wait.Wait()
	return found
}

// TestPlantedBugsAreFound puts in one bug after the other and plays seeds until something does not
// hold. PLANTED_TABLE=file writes a table of the seeds, PLANTED_BUG=name plants that one alone.
func TestPlantedBugsAreFound(t *testing.T) {
	defer planted.Plant("")
	var table string
	for _, bug := range plantedBugs {
		if only := os.Getenv("PLANTED_BUG"); only != "" && only != bug {
			continue
		}
		planted.Plant(bug)
		found := Result{}
		if seed := firstSeeds[bug]; seed > 0 {
			for _, o := range []Options{{fixOnly: true, plain: true}, {fixOnly: true}, {leaderOnly: true}, {}} {
				found = playKnownSeed(t, bug, seed, o)
				if found.Violation != "" {
					break
				}
			}
			if found.Violation == "" {
				t.Logf("%s: its seed %d no longer shows it; put the next one into firstSeeds", bug, seed)
			}
		}
		if found.Violation == "" {
			found = firstFound(plantedSeeds, Options{})
		}
		if found.Violation == "" {
			t.Errorf("%s: not found in %d seeds", bug, plantedSeeds)
			continue
		}
		text := found.Violation
		if len(text) > 120 {
			text = text[:120] + "…"
		}
		t.Logf("%s: seed %d: %s", bug, found.Seed, text)
		table += fmt.Sprintf("| %s | %d | %s |\n", bug, found.Seed, text)
	}
	if file := os.Getenv("PLANTED_TABLE"); file != "" {
		if err := os.WriteFile(file, []byte(table), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// TestPlantedBugBehindLaggards: it takes five replicas, two state machines that lag by nearly a
// whole log and two changes of leader at the right moments, so only seeds with that fault are
// played.
func TestPlantedBugBehindLaggards(t *testing.T) {
	defer planted.Plant("")
	o := Options{Replicas: 5, only: []fault{laggards}}
	found := playKnownSeed(t, "left out but counted", 130, o)
	if found.Violation == "" {
		found = firstFound(plantedSeeds, o)
	}
	if found.Violation == "" {
		t.Fatalf("not found in %d seeds", plantedSeeds)
	}
	t.Logf("seed %d: %s", found.Seed, found.Violation)
}

// A follower has a higher number than its leader if it has promised the offer of a candidate that
// then failed. That takes five replicas, of which two are cut off from the leader. So only seeds
// with such cuts are played.
func TestPlantedBugOfAJoiningFollower(t *testing.T) {
	defer planted.Plant("")
	planted.Plant("joining number ignored")
	found := firstFound(plantedSeeds, Options{Replicas: 5, only: []fault{ambushCut, heal}})
	if found.Violation == "" {
		t.Fatalf("not found in %d seeds", plantedSeeds)
	}
	t.Logf("seed %d: %s", found.Seed, found.Violation)
}

// gatewayBugs show only where every replica takes clients. Each has a test of its own too.
var gatewayBugs = []string{
	"record freed when it is written", "streams continue before Lead", "a deposed leader drops its records",
	"record taken unchecked", "a record that waits for old ids is passed", "a connection adopts a login elsewhere",
	"sessions of other replicas are absent", "connections outlive their stream",
}

func TestPlantedBugsOfGatewaysAreFound(t *testing.T) {
	defer planted.Plant("")
	for _, bug := range gatewayBugs {
		if only := os.Getenv("PLANTED_BUG"); only != "" && only != bug {
			continue
		}
		found := playKnownSeed(t, bug, max(firstSeeds[bug], 1), Options{gateways: true})
		if found.Violation == "" {
			found = firstFound(plantedSeeds, Options{gateways: true})
		}
		if found.Violation == "" {
			t.Errorf("%s: not found in %d seeds", bug, plantedSeeds)
		} else {
			t.Logf("%s: seed %d: %.120s", bug, found.Seed, found.Violation)
		}
	}
}

// memberBugs show only where members change. This simulation has no journals, so the last one is a
// removed member that starts from its old file; consensus/replica has it with journals.
var memberBugs = []string{
	"a change holds when it is written", "a candidate keeps the old majority", "a change holds when it is applied",
	"a seat without admission", "a member that has left keeps running", "a removed member begins again",
}

func TestPlantedBugsOfMembersAreFound(t *testing.T) {
	defer planted.Plant("")
	for _, bug := range memberBugs {
		if only := os.Getenv("PLANTED_BUG"); only != "" && only != bug {
			continue
		}
		planted.Plant(bug)
		if found := firstFound(plantedSeeds, Options{members: true}); found.Violation == "" {
			t.Errorf("%s: not found in %d seeds", bug, plantedSeeds)
		} else {
			t.Logf("%s: seed %d: %.120s", bug, found.Seed, found.Violation)
		}
	}
}

// These bugs show only where the nodes count disks. consensus/planted_test.go has a test for each
// condition of an early commit.
func TestPlantedBugsOfEarlyCommitsAreFound(t *testing.T) {
	defer planted.Plant("")
	for bug, o := range map[string]Options{
		"early commit with any majority": {Replicas: 5, disks: true},
		"early commit at any follower":   {Replicas: 3, disks: true, gateways: true},
	} {
		if only := os.Getenv("PLANTED_BUG"); only != "" && only != bug {
			continue
		}
		planted.Plant(bug)
		if found := firstFound(plantedSeeds, o); found.Violation == "" {
			t.Errorf("%s: not found in %d seeds", bug, plantedSeeds)
		} else {
			t.Logf("%s: seed %d: %.120s", bug, found.Seed, found.Violation)
		}
	}
}
