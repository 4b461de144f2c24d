//go:build long

package simple

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestThePagesProgramRunsInAnOutsideModule(t *testing.T) {
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile(filepath.Join(root, "docs/connect/order-book.md"))
	if err != nil {
		t.Fatal(err)
	}
	block := func(language string) string {
		_, rest, _ := strings.Cut(string(page), "```"+language+"\n")
		text, _, _ := strings.Cut(rest, "```")
		return text
	}
	_, main, _ := strings.Cut(block("go"), "func main")
	if lines := strings.Count(main, "\n"); lines == 0 || lines > 12 {
		t.Errorf("main has %d lines", lines)
	}
	run := exec.Command("sh", "-ec", strings.Replace(block("sh"), "PATH/TO/CLONE", `"$0"`, 1), root)
	run.Dir, run.Stderr = t.TempDir(), t.Output()
	if err := os.WriteFile(filepath.Join(run.Dir, "main.go"), []byte(block("go")), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := run.Output(); err != nil || string(out) != block("text") {
		t.Errorf("%v, and the output:\n%s", err, out)
	}
}
