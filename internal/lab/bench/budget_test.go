package bench

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"golang.org/x/sys/cpu"
)

const (
	budgetsFile = "testdata/budgets.txt"
	// budgetSlack is by how much a count may be above its budget.
	budgetSlack = 0.03
	// recounts: the runtime's own threads add instructions on a busy machine, and never take any
	// away. So a count that is too high is repeated.
	recounts = 2
)

// budgetsApply: on each x86 processor with AVX2, valgrind shows a program the same model, a
// Haswell. So the same code runs there. Other processors have other counts.
var budgetsApply = cpu.X86.HasAVX2

// readBudgets returns the instructions per request, by workload.
func readBudgets(t testing.TB) map[string]float64 {
	text, err := os.ReadFile(budgetsFile)
	if err != nil {
		t.Fatal(err)
	}
	budgets := map[string]float64{}
	for line := range strings.Lines(string(text)) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		name, budget := "", 0.0
		if _, err := fmt.Sscan(line, &name, &budget); err != nil {
			t.Fatalf("%s: %q is not a workload and its instructions: %v", budgetsFile, line, err)
		}
		budgets[name] = budget
	}
	return budgets
}

func checkBudget(budget, count float64, recount func() float64) error {
	for again := 0; count > budget*(1+budgetSlack); again++ {
		if again == recounts {
			return fmt.Errorf("%.0f instructions per request, %.1f %% above the budget of %.0f: make the change cheaper, "+
				"or raise the budget in %s and give the reason in the commit", count, 100*(count/budget-1), budget, budgetsFile)
		}
		count = recount()
	}
	return nil
}

func TestEachWorkloadHasABudget(t *testing.T) {
	budgets := readBudgets(t)
	for _, w := range workloads {
		if budgets[w.name] <= 0 {
			t.Errorf("%s has no budget for %s", budgetsFile, w.name)
		}
	}
	if len(budgets) != len(workloads) {
		t.Errorf("%s has %d budgets for %d workloads", budgetsFile, len(budgets), len(workloads))
	}
}

func TestOnlyACountThatStaysAboveItsBudgetFails(t *testing.T) {
	for _, c := range []struct {
		counts []float64
		fails  bool
	}{{[]float64{1029}, false}, {[]float64{1100, 1050, 1000}, false}, {[]float64{1031, 1031, 1031}, true}} {
		taken := 0
		err := checkBudget(1000, c.counts[0], func() float64 { taken++; return c.counts[taken] })
		if (err != nil) != c.fails || taken != len(c.counts)-1 {
			t.Errorf("%v: %d recounts, %v", c.counts, taken, err)
		}
	}
}
