//go:build long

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
// would: in an empty directory, and with a demo that no other page uses. The output that the manual
// of an earlier release shows is compared only if it is JSON, because text for people may change.
func checkPages(t *testing.T, bin string, earlier bool) {
	pages := 0
	for name, p := range readPages(t) {
		if !slices.ContainsFunc(p.blocks, func(b block) bool { return b.mark == "run" }) {
			continue
		}
		pages++
		t.Run(strings.ReplaceAll(strings.TrimPrefix(name, "docs/"), "/", "_"), func(t *testing.T) {
			t.Parallel()
			runPage(newTerminal(t, bin), name, p, earlier)
		})
	}
	if pages < 10 {
		t.Errorf("%d pages have examples that run: the reading of the pages is broken", pages)
	}
}

var startsCluster = regexp.MustCompile(`(?m)exchange (serve|demo( +--| *$| +#| +&))`)

func runPage(term *terminal, name string, p page, earlier bool) {
	t, hasCluster := term.t, false
	for _, b := range p.blocks {
		hasCluster = hasCluster || b.mark == "run" && startsCluster.MatchString(b.text)
		if b.mark == "file" {
			term.writeFile(b.argument, term.ownPorts(b.text))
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
			if next.mark == "output" && (!earlier || strings.HasPrefix(next.text, "{")) {
				shown = next.text
			}
			break
		}
		for line := range strings.Lines(strings.ReplaceAll(b.text, "\\\n", " ")) {
			line = strings.TrimSpace(line)
			if line == "" || line[0] == '#' {
				continue
			}
			if earlier {
				line = upgradeSteps.Replace(line)
			}
			out, err := term.enter(line, input, shown)
			if err != nil {
				t.Fatalf("%s:%d: %s: %v\n%s%s", name, b.line, line, err, out, term.warnings())
			}
			printed += out
		}
		if line := missingLine(shown, printed); line != "" {
			t.Errorf("%s:%d: the page shows\n%s\nbut the commands print\n%s", name, b.line, line, printed)
		}
	}
}

// checkSizing compares the figures of docs/operate/sizing.md with what `exchange config check`
// prints.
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
			quoted = quoted || name == "docs/operate/sizing.md"
			if line := missingLine(b.text, string(printed)); line != "" {
				t.Errorf("%s:%d: the page shows\n%s\nbut the program prints\n%s", name, b.line, line, printed)
			}
		}
	}
	if !quoted {
		t.Errorf("sizing.md must show\n%s", printed)
	}
}
