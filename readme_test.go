package exchange_test

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The README repeats a few figures. Each must be in docs/performance.md, with the same digits.
func TestFiguresOfTheReadme(t *testing.T) {
	number := regexp.MustCompile(`\d+(\.\d+)?`)
	numbers := func(text string) []string { return number.FindAllString(strings.ReplaceAll(text, ",", ""), -1) }
	measured := numbers(readFile(t, "docs/performance.md"))
	_, section, _ := strings.Cut(readFile(t, "README.md"), "\n## Figures\n")
	section, _, _ = strings.Cut(section, "\n## ")
	checked := 0
	for line := range strings.Lines(section) {
		row, isRow := strings.CutPrefix(line, "|")
		if !isRow {
			continue
		}
		what, figures, _ := strings.Cut(row, "|")
		for _, figure := range numbers(figures) {
			if checked++; !slices.Contains(measured, figure) {
				t.Errorf("README.md has %s for %q, and docs/performance.md does not", figure, strings.TrimSpace(what))
			}
		}
	}
	if checked < 4 {
		t.Errorf("%d figures were found: the reading of the README is broken", checked)
	}
}

// CI runs the README's test command as a user does: a flag or a variable of CI's own would hide
// that the command fails.
func TestCIRunsTheTestCommandOfTheReadme(t *testing.T) {
	command := regexp.MustCompile(`(?m)^go test [^#\n]*[^#\s]`).FindString(readFile(t, "README.md"))
	_, stage, _ := strings.Cut(readFile(t, ".ci/run"), "\nstage_test() {\n")
	stage, _, _ = strings.Cut(stage, "\n}\n")
	if command == "" || !strings.HasSuffix(stage, "\n  "+command) || strings.Contains(stage, "export") {
		t.Errorf("the README has %q, and the stage test is:\n%s", command, stage)
	}
}

func readFile(t *testing.T, file string) string {
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
