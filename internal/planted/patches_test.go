//go:build long

package planted

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

const (
	scriptFile = "internal/planted/patches.sh"
	sourceFile = "sum/sum.go"
	copyFile   = ".planted/" + sourceFile

	// The two functions have equal bodies, so one line of context does not tell them apart.
	body   = "\tn++\n\treturn n\n}\n"
	first  = "package sum\n\nfunc First(n int) int {\n" + body
	source = first + "\nfunc Second(n int) int {\n" + body
	broken = first + "\nfunc Second(n int) int {\n\tn++\n\tn--\n\treturn n\n}\n"
)

// tree is a small module with the script, in a folder that is no git repository.
type tree struct {
	*testing.T
	dir string
}

// newTree returns a tree whose patch turns the text source into the given text.
func newTree(t *testing.T, patched string) tree {
	script, err := os.ReadFile(filepath.Base(scriptFile))
	if err != nil {
		t.Fatal(err)
	}
	r := tree{t, filepath.Join(t.TempDir(), "a tree")}
	r.write(scriptFile, string(script))
	r.write("go.mod", "module small\n")
	r.write(sourceFile, source)
	r.succeeds("copy")
	r.write(copyFile, patched)
	r.succeeds("write")
	return r
}

func (r tree) write(name, text string) {
	r.Helper()
	path := filepath.Join(r.dir, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		r.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		r.Fatal(err)
	}
}

func (r tree) remove(name string) {
	r.Helper()
	if err := os.Remove(filepath.Join(r.dir, name)); err != nil {
		r.Fatal(err)
	}
}

func (r tree) has(name, want string) {
	r.Helper()
	if got, err := os.ReadFile(filepath.Join(r.dir, name)); err != nil || string(got) != want {
		r.Fatalf("%s: %v\n%s\nwant:\n%s", name, err, got, want)
	}
}

func (r tree) script(args ...string) (string, error) {
	out, err := exec.Command("sh", append([]string{filepath.Join(r.dir, scriptFile)}, args...)...).CombinedOutput()
	return string(out), err
}

func (r tree) succeeds(args ...string) string {
	r.Helper()
	out, err := r.script(args...)
	if err != nil {
		r.Fatalf("%v: %v\n%s", args, err, out)
	}
	return out
}

func (r tree) fails(says string, args ...string) {
	r.Helper()
	if out, err := r.script(args...); err == nil || !strings.Contains(out, says) {
		r.Fatalf("%v: %v, want a failure with %q\n%s", args, err, says, out)
	}
}

func TestGoSeesThePatchedCopies(t *testing.T) {
	r := newTree(t, strings.Replace(source, "\n\n", "\n\nimport _ \"errors\"\n\n", 1))
	out := r.succeeds("run", "go", "list", "-C", "sum", "-f", "{{.Imports}} {{context.BuildTags}}")
	if out != "[errors] [planted]\n" {
		t.Errorf("imports and tags: %s", out)
	}
	r.has(sourceFile, source)
	r.fails("", "run", "false")
}

func TestABugStaysInItsFunctionWhenLinesMove(t *testing.T) {
	r := newTree(t, broken)
	const moved = "// These\n// lines put\n// First where\n// Second\n// was.\n"
	r.write(sourceFile, moved+source)
	r.succeeds("copy")
	r.has(copyFile, moved+broken)
}

func TestAPatchThatNoLongerAppliesIsMended(t *testing.T) {
	r := newTree(t, broken)
	edit := strings.NewReplacer("n++", "n += 1").Replace
	r.write(sourceFile, edit(source))
	r.fails("no longer applies", "run", "true")
	r.fails(copyFile+".rej", "copy")
	r.fails("not in the copies yet", "write")
	r.write(copyFile, edit(broken))
	r.remove(copyFile + ".rej")
	r.succeeds("write")
	r.succeeds("copy")
	r.has(copyFile, edit(broken))
}

func TestEditsAreNotLost(t *testing.T) {
	r := newTree(t, broken)
	r.succeeds("copy")
	r.fails(".planted/ exists", "copy")
	r.write(sourceFile, "// A mend.\n"+source)
	r.write(copyFile, broken)
	r.fails("has changed since it was copied", "write")
	r.remove(copyFile)
	r.fails("its bugs would be lost", "write")
}

func TestARenamedFileKeepsItsBugs(t *testing.T) {
	r := newTree(t, broken)
	r.remove(sourceFile)
	r.fails("names "+sourceFile, "run", "true")
	r.fails("names "+sourceFile, "copy")
	r.fails("there are no copies", "write")
	r.write(sourceFile, source)
	r.succeeds("copy")
	r.has(copyFile, broken)
}
