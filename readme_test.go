package exchange_test

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// readmeSources has, for each row of the README's figures, the rows of
// docs/reference/performance.md that its figures come from, in their order. A source is "heading of
// the table / row / column".
var readmeSources = map[string][]string{
	"order-to-ack latency": {"| one order / | FIX, installed / 0", "| one order / | FIX, installed / 4"},
	"peak throughput of 128": {
		"| requests a second / | peak throughput / 0", "| requests a second / | peak throughput / 3"},
	"failover time of the leader's own": {"| the leader | all clients / | is killed / 1"},
	"failover time of those clients":    {"| the leader | all clients / | stalls / 1"},
}

// sectionOf returns the text between a heading and the next heading of the second level.
func sectionOf(page, heading string) string {
	_, section, _ := strings.Cut(page, "\n"+heading+"\n")
	section, _, _ = strings.Cut(section, "\n## ")
	return section
}

// rounded gives a figure two significant digits, as the README does.
func rounded(figure string) string {
	number, unit, _ := strings.Cut(figure, " ")
	value, err := strconv.ParseFloat(number, 64)
	if err != nil {
		return figure
	}
	value, _ = strconv.ParseFloat(strconv.FormatFloat(value, 'g', 2, 64), 64)
	if value >= 1 && value < 10 {
		return strings.TrimSpace(fmt.Sprintf("%.1f %s", value, unit))
	}
	return strings.TrimSpace(strconv.FormatFloat(value, 'f', -1, 64) + " " + unit)
}

// figuresIn returns the numbers of a text, each with its unit of time if it has one.
func figuresIn(text string) []string {
	return regexp.MustCompile(`\d+(\.\d+)?( [nµm]?s\b)?`).FindAllString(strings.ReplaceAll(text, ",", ""), -1)
}

// measuredFigure returns the figure at a source, or "" if there is none.
func measuredFigure(performance, source string) string {
	parts := strings.Split(source, " / ")
	column, _ := strconv.Atoi(parts[2])
	inTable := false
	for line := range strings.Lines(performance) {
		inTable = inTable || strings.HasPrefix(line, parts[0])
		row, isRow := strings.CutPrefix(strings.TrimSpace(line), parts[1])
		if figures := figuresIn(row); inTable && isRow && column < len(figures) {
			return figures[column]
		}
	}
	return ""
}

// falseFigures returns a line for each row of the README's figures that differs from its sources.
func falseFigures(readme, performance string) (found []string) {
	rows := 0
	for line := range strings.Lines(sectionOf(readme, "## Figures")) {
		row, isRow := strings.CutPrefix(line, "| ")
		what, cells, _ := strings.Cut(row, "|")
		if !isRow || len(figuresIn(cells)) == 0 {
			continue
		}
		rows++
		var sources []string
		for name := range readmeSources {
			if strings.HasPrefix(what, name) {
				sources = readmeSources[name]
			}
		}
		isSupported := func(source, claimed string) bool {
			return rounded(measuredFigure(performance, source)) == claimed
		}
		if claimed := figuresIn(cells); !slices.EqualFunc(sources, claimed, isSupported) {
			found = append(found, fmt.Sprintf("%s: performance.md does not have %q at %q", what, claimed, sources))
		}
	}
	if rows != len(readmeSources) {
		found = append(found, fmt.Sprintf("the README has %d rows, and readmeSources %d", rows, len(readmeSources)))
	}
	return found
}

func TestFiguresOfTheReadme(t *testing.T) {
	readme, performance := readFile(t, "README.md"), readFile(t, "docs/reference/performance.md")
	for _, line := range falseFigures(readme, performance) {
		t.Error(line)
	}
	// The echo server's figure is in performance.md too, and still must not pass as the exchange's.
	own := rounded(measuredFigure(performance, "| one order / | FIX, installed / 0"))
	floor := rounded(measuredFigure(performance, "| one order / | FIX, installed / 2"))
	if len(falseFigures(strings.ReplaceAll(readme, own, floor), performance)) == 0 {
		t.Error("a figure of another row is accepted")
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
