//go:build long

package examples_test

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

var releases = flag.String("releases", "", "commits whose manuals TestEarlierManuals runs, with commas between them")

// upgradeSteps changes the commands of the last release's manual as the changelog says. Each
// step is a pair of texts: a part of a command, and its replacement.
var upgradeSteps = strings.NewReplacer(
	"correct MATCH --price 9.99", "correct MATCH", // The price is below the seller's limit.
)

// TestEarlierManuals runs the pages and the example clients of releases against today's program.
func TestEarlierManuals(t *testing.T) {
	if *releases == "" {
		t.Skip("it needs -releases and the git history; .ci/run manuals gives that")
	}
	for commit := range strings.SplitSeq(*releases, ",") {
		t.Run(commit, func(t *testing.T) {
			tree := t.TempDir()
			unpack := exec.Command("bash", "-o", "pipefail", "-c", `git -C ../.. archive "$0" | tar -x -C "$1"`, commit, tree)
			if out, err := unpack.CombinedOutput(); err != nil {
				t.Fatalf("%v\n%s", err, out)
			}
			workIn(t, filepath.Join(tree, "docs", "examples"))
			bin := buildExamples(t)
			t.Run("pages", func(t *testing.T) { checkPages(t, bin, true) })
			t.Run("clients", func(t *testing.T) { checkClients(t, bin) })
			t.Run("tests in CI", func(t *testing.T) { runTestsInCI(t, bin) })
		})
	}
}

// workIn is t.Chdir for a test with parallel subtests, which all want the same directory.
func workIn(t *testing.T, dir string) {
	before, err := os.Getwd()
	if err == nil {
		err = os.Chdir(dir)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.Chdir(before) })
}
