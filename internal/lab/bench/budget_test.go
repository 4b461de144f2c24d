package bench

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/cpu"
)

// The budgets are the table of counts in their page, so that the page is never behind.
const (
	budgetsFile = "../../../contributing/budgets.md"
	// budgetSlack is by how much a count may be above its budget. Allocations may also be above it
	// by allocationsSlack, since their budgets are rounded to that.
	budgetSlack, allocationsSlack = 0.03, 0.01
	// recounts: the runtime's own threads add instructions on a busy machine, and never take any
	// away. So a count that is too high is repeated.
	recounts = 2
)

var storeBudgets = flag.Bool("store", false, "store the counts of BenchmarkInstructions as the budgets")

// budgetsApply: on each x86 processor with AVX2, valgrind shows a program the same model, a
// Haswell. So the same code runs there. Other processors have other counts.
var budgetsApply = cpu.X86.HasAVX2

// budgetRow is a row of the table: the workload, what it is, instructions and allocations.
var budgetRow = regexp.MustCompile("(?m)^(\\| `(\\w+)` \\|[^|\n]+\\|) ([\\d,]+) \\| (\\d+\\.\\d\\d) \\|$")

// counts are those of one request.
type counts struct{ instructions, allocations float64 }

func (c counts) within(budget counts) bool {
	return c.instructions <= budget.instructions*(1+budgetSlack) &&
		c.allocations <= budget.allocations*(1+budgetSlack)+allocationsSlack
}

func (c counts) String() string {
	return fmt.Sprintf("%.0f instructions and %.2f allocations", c.instructions, c.allocations)
}

func readPage(t testing.TB) string {
	page, err := os.ReadFile(budgetsFile)
	if err != nil {
		t.Fatal(err)
	}
	return string(page)
}

// budgetsIn returns the budgets by workload.
func budgetsIn(page string) map[string]counts {
	budgets := map[string]counts{}
	for _, row := range budgetRow.FindAllStringSubmatch(page, -1) {
		var c counts
		_, _ = fmt.Sscan(strings.ReplaceAll(row[3], ",", "")+" "+row[4], &c.instructions, &c.allocations)
		budgets[row[2]] = c
	}
	return budgets
}

// withBudget returns the page with other counts in a workload's row.
func withBudget(page, workload string, c counts) string {
	return budgetRow.ReplaceAllStringFunc(page, func(text string) string {
		row := budgetRow.FindStringSubmatch(text)
		if row[2] != workload {
			return text
		}
		digits := fmt.Sprintf("%.0f", c.instructions)
		for at := len(digits) - 3; at > 0; at -= 3 {
			digits = digits[:at] + "," + digits[at:]
		}
		return fmt.Sprintf("%s %s | %.2f |", row[1], digits, c.allocations)
	})
}

// checkBudget counts until that is within the budget, or has been above it too often.
func checkBudget(budget counts, count func() counts) (c counts, err error) {
	for range 1 + recounts {
		c = count()
		if c.within(budget) {
			return c, nil
		}
	}
	return c, fmt.Errorf("a request takes %v, and its budget is %v: make the change cheaper, "+
		"or run `make budgets` and give the reason in the commit", c, budget)
}

// BenchmarkInstructions runs each workload under callgrind, and fails if one is above its budget:
// make instructions. With CALLGRIND_DIR set, the profiles stay in that directory.
func BenchmarkInstructions(b *testing.B) {
	if *storeBudgets && !budgetsApply {
		b.Fatal("the budgets are not stored: they are those of x86 processors with AVX2; count on one of those")
	}
	for _, w := range workloads {
		b.Run(w.name, func(b *testing.B) {
			var c counts
			var err error
			switch count := func() counts { return countInstructions(b, "TestAllocationsPerRequest", w.name) }; {
			case *storeBudgets:
				c = count()
				err = os.WriteFile(budgetsFile, []byte(withBudget(readPage(b), w.name, c)), 0o644)
			case budgetsApply:
				c, err = checkBudget(budgetsIn(readPage(b))[w.name], count)
			default:
				c = count()
			}
			if err != nil {
				b.Error(err)
			}
			b.ReportMetric(c.instructions, "instructions/request")
			b.ReportMetric(c.allocations, "allocations/request")
			b.ReportMetric(0, "ns/op") // hides the time
		})
	}
}

// countInstructions runs a workload, which is a subtest of the given test, under callgrind.
func countInstructions(b *testing.B, test, workload string) counts {
	dir := os.Getenv("CALLGRIND_DIR")
	if dir == "" {
		dir = b.TempDir()
	}
	profile, atStart := filepath.Join(dir, workload), "yes"
	if startsCallgrindLate {
		atStart = "no"
	}
	c := exec.Command("valgrind", "--tool=callgrind", "--instr-atstart="+atStart, "--zero-before=*/bench.startCount",
		"--dump-before=*/bench.stopCount", "--callgrind-out-file="+profile,
		os.Args[0], "-test.v", "-test.run=^"+test+"$/^"+workload+"$")
	c.Env = append(os.Environ(), "GODEBUG=asyncpreemptoff=1", "GOMAXPROCS=1")
	out, err := c.CombinedOutput()
	dump, _ := os.ReadFile(profile + ".1")
	var requests, commands, allocations, instructions float64
	found := regexp.MustCompile(`(?s)(\d+) requests, (\d+) commands, (\d+) allocations.*\ntotals: ([1-9]\d*)`).
		FindSubmatch(slices.Concat(out, dump))
	if err != nil || found == nil {
		b.Fatalf("no count from valgrind (apt install valgrind): %v\n%s", err, out)
	}
	_, _ = fmt.Sscan(string(bytes.Join(found[1:], []byte(" "))), &requests, &commands, &allocations, &instructions)
	if commands > 0 {
		b.ReportMetric(instructions/commands, "instructions/command")
	}
	return counts{instructions / requests, allocations / requests}
}

func TestEachWorkloadHasABudget(t *testing.T) {
	budgets := budgetsIn(readPage(t))
	for _, w := range workloads {
		if budgets[w.name].instructions <= 0 {
			t.Errorf("the table in %s has no row for %s: add one, and run `make budgets`", budgetsFile, w.name)
		}
	}
	if len(budgets) != len(workloads) {
		t.Errorf("%s has %d budgets for %d workloads", budgetsFile, len(budgets), len(workloads))
	}
}

func TestABudgetIsStoredInItsRow(t *testing.T) {
	const other = "| `ab` | two | 2 | 0.50 |\n"
	const before, after = "| `a` | one | 1 | 0.00 |\n" + other, "| `a` | one | 12,346 | 3.14 |\n" + other
	page := withBudget(before, "a", counts{12345.6, 3.141})
	if page != after || budgetsIn(page)["a"] != (counts{12346, 3.14}) {
		t.Errorf("the table is\n%s and has %v", page, budgetsIn(page))
	}
}

func TestOnlyACountThatStaysAboveItsBudgetFails(t *testing.T) {
	for _, c := range []struct {
		counts []counts
		fails  bool
	}{
		{[]counts{{1029, 0.029}}, false},
		{[]counts{{1100, 0}, {1050, 0}, {1000, 0}}, false},
		{[]counts{{1031, 0}, {1031, 0}, {1031, 0}}, true},
		{[]counts{{1000, 0.04}, {1000, 0.04}, {1000, 0.04}}, true},
	} {
		taken := 0
		_, err := checkBudget(counts{1000, 0.02}, func() counts {
			taken++
			return c.counts[taken-1]
		})
		if (err != nil) != c.fails || taken != len(c.counts) {
			t.Errorf("%v: %d counts, %v", c.counts, taken, err)
		}
	}
}
