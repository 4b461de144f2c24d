package drill

import (
	"errors"
	"runtime"
	"strings"
	"testing"
	"time"
	"weak"
)

// A suite keeps each scenario's report to its end, and has no room for their orders.
func TestAReportKeepsNoOrders(t *testing.T) {
	s := newScene(Scenarios[0], Options{}, 0)
	s.report.operations, s.report.placed, s.report.fills = make([]operation, 9), make([]placed, 9), make([]fill, 9)
	scene, operations := weak.Make(s), weak.Make(&s.report.operations[0])
	placed, fills := weak.Make(&s.report.placed[0]), weak.Make(&s.report.fills[0])
	r := s.result()
	runtime.GC()
	if scene.Value() != nil || operations.Value() != nil || placed.Value() != nil || fills.Value() != nil {
		t.Error("the report keeps the scene or its orders")
	}
	runtime.KeepAlive(r)
}

func TestADrillEndsBeforeItsMemory(t *testing.T) {
	runtime.GC()
	for _, c := range []struct {
		memory uint64
		runs   int
		ends   bool
	}{{1, 1, true}, {1, 2, false}, {1 << 40, 1, false}, {0, 1, false}} {
		s := newScene(Scenarios[0], Options{Runs: 2, Memory: c.memory}, 0)
		s.report.Runs = c.runs
		ends, r := s.outOfMemory(time.Now()), s.result()
		if ends != c.ends || r.Passed() == ends || strings.Contains(strings.Join(r.Faults, ""), "lower --rate") != ends {
			t.Errorf("%+v: ends %v, %s, %q", c, ends, r.Verdict, r.Faults)
		}
	}
}

func TestALimitOfTheHostIsNoFailureOfTheExchange(t *testing.T) {
	for log, want := range map[string]string{"fatal error: out of memory": unfinished, "panic: invariant": "fail"} {
		err := withHostLimit(errors.New("no leader"), func(words string) bool { return strings.Contains(log, words) })
		r := Failed(Scenarios[0], Options{}, err)
		if r.Outcome() != want || r.Verdict != "fail" {
			t.Errorf("%s: %s, %s, %v", log, r.Outcome(), r.Verdict, err)
		}
		r.Lost = 1
		if r.Outcome() != "fail" {
			t.Errorf("%s hides a lost order", log)
		}
	}
}

func TestASlowClientDoesNotCatchUpLater(t *testing.T) {
	a := allowance{slowFrom: 2e9}
	got := [4]float64{a.at(1e9, 2000), a.at(2e9, 2000), a.at(3e9, 2000)}
	a.slowFrom = 0
	got[3] = a.at(4e9, 2000)
	if got != [4]float64{0, 2000, 2040, 4040} {
		t.Error(got)
	}
}
