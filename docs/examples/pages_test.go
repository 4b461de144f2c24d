package examples_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// checkPages runs the marked examples of each page (marks_test.go) in the page's order, as a reader
// would: in an empty directory, and with a demo that no other page uses.
func checkPages(t *testing.T, bin string) {
	pages := 0
	for name, p := range readPages(t) {
		if !slices.ContainsFunc(p.blocks, func(b block) bool { return b.mark == "run" }) {
			continue
		}
		pages++
		t.Run(filepath.Base(name), func(t *testing.T) {
			t.Parallel()
			runPage(newTerminal(t, bin), name, p)
		})
	}
	if pages < 10 {
		t.Errorf("%d pages have examples that run: the reading of the pages is broken", pages)
	}
}

var startsCluster = regexp.MustCompile(`(?m)exchange (serve|demo( +--| *$| +#| +&))`)

func runPage(term *terminal, name string, p page) {
	t, hasCluster := term.t, false
	for _, b := range p.blocks {
		hasCluster = hasCluster || b.mark == "run" && startsCluster.MatchString(b.text)
		if b.mark == "file" {
			term.writeFile(b.argument, b.text)
		}
	}
	if !hasCluster {
		term.startDemo("exchange demo")
	}
	for i, b := range p.blocks {
		if b.mark != "run" {
			continue
		}
		var input, shown, printed string
		for _, next := range p.blocks[i+1:] {
			if next.mark == "input" {
				input = next.text
				continue
			}
			if next.mark == "output" {
				shown = next.text
			}
			break
		}
		for line := range strings.Lines(strings.ReplaceAll(b.text, "\\\n", " ")) {
			if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
				continue
			}
			out, err := term.enter(line, input, shown)
			if err != nil {
				t.Fatalf("%s:%d: %s: %v\n%s", name, b.line, line, err, out)
			}
			printed += out
		}
		if line := missingLine(shown, printed); line != "" {
			t.Errorf("%s:%d: the page shows\n%s\nbut the commands print\n%s", name, b.line, line, printed)
		}
	}
}

// sampleClientID begins the client order ids that pages show. Each run of a client has another.
const sampleClientID = "132S2G"

// missingLine returns the first line that a page shows and the commands have not printed, or "".
// Each printed line counts once. The order of lines and the width of gaps may differ.
func missingLine(shown, printed string) string {
	squeeze := func(line string) string { return strings.Join(strings.Fields(line), " ") }
	wildcards := strings.NewReplacer("…", ".*", sampleClientID, `\w+`)
	left := strings.Split(printed, "\n")
	for line := range strings.Lines(shown) {
		if line = squeeze(line); line == "" || line == "…" {
			continue
		}
		pattern := regexp.MustCompile("^" + wildcards.Replace(regexp.QuoteMeta(line)) + "$")
		at := slices.IndexFunc(left, func(l string) bool { return pattern.MatchString(squeeze(l)) })
		if at < 0 {
			return line
		}
		left = slices.Delete(left, at, at+1)
	}
	return ""
}

func TestOutputIsCompared(t *testing.T) {
	const printed = "ANN   USD  3985\n< 9KBV-1 accepted\n"
	for shown, want := range map[string]string{
		"ANN USD 3985\n…\n< 132S2G-1 accepted\n": "",
		"… 3985\n":           "",
		"ANN USD 398\n":      "ANN USD 398",
		"ANN …\nANN USD …\n": "ANN USD …",
	} {
		if got := missingLine(shown, printed); got != want {
			t.Errorf("%q: %q is missing, want %q", shown, got, want)
		}
	}
}

// checkSizing compares the figures of docs/sizing.md with what `exchange config check` prints.
func checkSizing(t *testing.T, bin string) {
	exchange, file := filepath.Join(bin, "exchange"), filepath.Join(t.TempDir(), "replica-1.toml")
	text, err := command(t, exchange, strings.Fields(shortConfiguration)...).Output()
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
	check := command(t, exchange, "config", "check", file)
	check.Stderr = nil // the warnings of a file without TLS
	printed, err := check.Output()
	if err != nil {
		t.Fatal(err)
	}
	quoted := false
	for name, p := range readPages(t) {
		for _, b := range p.blocks {
			if !strings.Contains(b.text, "memory: at most") {
				continue
			}
			quoted = quoted || name == "docs/sizing.md"
			if line := missingLine(b.text, string(printed)); line != "" {
				t.Errorf("%s:%d: the page shows\n%s\nbut the program prints\n%s", name, b.line, line, printed)
			}
		}
	}
	if !quoted {
		t.Errorf("sizing.md must show\n%s", printed)
	}
}
