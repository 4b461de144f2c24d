//go:build long

package endtoend

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestADrillSaysWhereItsReportIs(t *testing.T) {
	needShm(t)
	out := t.TempDir()
	short := []string{"drill", "handover", "--runs", "1", "--rate", "100"}
	if _, errs, status := run(t, "", short...); status != 0 || !strings.Contains(errs, "not saved; add --out DIR") {
		t.Errorf("status %d: %s", status, errs)
	}
	_, errs, status := run(t, "", append(short, "--out", out, "--html", filepath.Join(out, "report.html"))...)
	if status != 0 || strings.Contains(errs, "not saved") {
		t.Errorf("status %d: %s", status, errs)
	}
	for _, name := range []string{"report.json", "report.html", "report.txt"} {
		saysInOrder(t, errs, "wrote the report to "+filepath.Join(out, name)+"\n")
	}
}

// The report of a drill, as JSON and as a page, says how the drill was run. The stage drills of CI
// checks the report of each scenario.
func TestDrill(t *testing.T) {
	needShm(t)
	page := filepath.Join(t.TempDir(), "report.html")
	out := succeeds(t, "", "drill", "leader-kill", "--runs", "3", "--rate", "500", "--json", "--receivers", "--html", page)
	report := decoded[map[string]any](t, out)
	if report["schema"] != "exchange.drill/v1" || report["scenario"] != "leader-kill" || report["verdict"] != "pass" ||
		report["runs"] != 3.0 || report["acknowledged"].(float64) < 100 {
		t.Errorf("report: %s", out)
	}
	for _, zero := range []string{"lost", "doubled", "diverged", "feed_gaps", "feed_contradictions", "number_faults", "rejected"} {
		if report[zero] != 0.0 {
			t.Errorf("%s: %v", zero, report[zero])
		}
	}
	text, err := os.ReadFile(page)
	if err != nil || strings.Count(string(text), "<svg") != 4 ||
		!strings.Contains(string(text), "exchange drill leader-kill --rate=500 --receivers=true --runs=3 --seed=") {
		t.Errorf("the page: %v\n%s", err, text)
	}
}
