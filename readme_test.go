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
	read := func(file string) string {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	number := regexp.MustCompile(`\d+(\.\d+)?`)
	numbers := func(text string) []string { return number.FindAllString(strings.ReplaceAll(text, ",", ""), -1) }
	measured := numbers(read("docs/performance.md"))
	_, section, _ := strings.Cut(read("README.md"), "\n## Figures\n")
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
