package admin

import (
	"os"
	"slices"
	"strings"
	"testing"
)

// docs/reference/commands.md has a row for each operation's route, with its method and with the names of the
// parameters that are not simply its flags.
func TestRoutesInTheManual(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/commands.md")
	if err != nil {
		t.Fatal(err)
	}
	rows := strings.Split(string(page), "\n")
	for _, o := range Operations {
		i := slices.IndexFunc(rows, func(row string) bool {
			return strings.HasPrefix(row, "| "+o.Method()+" |") && strings.Contains(row, "`"+o.Path()+"`")
		})
		if i < 0 {
			t.Errorf("docs/reference/commands.md has no row for %s %s", o.Method(), o.Path())
			continue
		}
		for _, p := range o.Parameters {
			isArgument := p.Flag == ""
			isRenamed := p.Flag != "" && strings.ReplaceAll(p.Flag, "-", "_") != p.Key
			if (isArgument || isRenamed) && !strings.Contains(rows[i], "`"+p.Key+"`") {
				t.Errorf("docs/reference/commands.md: the row of %s lacks the parameter %s", o.Path(), p.Key)
			}
		}
	}
}
