// Package exchange_test holds what must be true of the tree itself: the rules of the architecture,
// formatting and names.
package exchange_test

import (
	"go/format"
	"io/fs"
	"os"
	"path/filepath"
	"sort"
	"strings"
	"testing"
	"unicode/utf8"
)

const module = "exchange"

// dependencyOnlyIn lists the packages that may import an outside library.
var dependencyOnlyIn = map[string][]string{
	"github.com/rs/zerolog":             {"internal"},
	"github.com/valyala/fasthttp":       {"internal"},
	"github.com/fasthttp/websocket":     {"docs/examples", "internal"},
	"github.com/shopspring/decimal":     {"internal"},
	"github.com/prometheus":             {"internal/endtoend", "internal/server"},
	"github.com/parquet-go/parquet-go":  {"internal/export/table", "internal/export/decimals_test.go"},
	"github.com/nats-io/nats.go":        {"internal/bridge", "docs/examples", "internal/lab/drill/week"},
	"github.com/nats-io/nats-server/v2": {"internal/demo", "internal/lab/drill/week"},
	"github.com/spf13/cobra":            {"cmd", "internal/cli", "internal/testprogram/generated"},
	"golang.org/x/text":                 {"internal/cli/textfile"},
	"golang.org/x/crypto/argon2":        {"internal/logon"},
	"github.com/pelletier/go-toml/v2":   {"cmd", "internal"},
	"github.com/redis/go-redis/v9":      {"cmd/replicate"},
	"github.com/bradfitz/gomemcache":    {"cmd/replicate"},
	"github.com/schollz/progressbar/v3": {"cmd/exchange"},
}

func goFiles(t *testing.T) []string {
	t.Helper()
	var files []string
	err := filepath.WalkDir(".", func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && (strings.HasPrefix(d.Name(), ".") && path != "." || nestedModule(path)) {
			return filepath.SkipDir
		}
		if !d.IsDir() && strings.HasSuffix(path, ".go") {
			files = append(files, filepath.ToSlash(path))
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if len(files) < 10 {
		t.Fatalf("found only %d Go files: the walk is broken", len(files))
	}
	return files
}

func nestedModule(dir string) bool {
	if dir == "." {
		return false
	}
	_, err := os.Stat(filepath.Join(dir, "go.mod"))
	return err == nil
}

func within(path string, dirs []string) bool {
	for _, d := range dirs {
		if path == d || strings.HasPrefix(path, d+"/") {
			return true
		}
	}
	return false
}

func TestDependenciesStayInTheirPackages(t *testing.T) {
	for file, imports := range importsByFile(t) {
		for dependency, packages := range dependencyOnlyIn {
			if anyWithin(imports, dependency) && !within(file, packages) {
				t.Errorf("%s imports %s, which belongs only in %v", file, dependency, packages)
			}
		}
	}
}

func TestFormatted(t *testing.T) {
	for _, file := range goFiles(t) {
		src, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		formatted, err := format.Source(src)
		if err != nil {
			t.Errorf("%s: %v", file, err)
		} else if string(formatted) != string(src) {
			t.Errorf("%s is not gofmt'ed: run gofmt -w %s", file, file)
		}
		for i, line := range strings.Split(string(src), "\n") {
			words, comment := strings.CutPrefix(strings.TrimSpace(line), "// ") // tables begin with a tab
			width := utf8.RuneCountInString(strings.ReplaceAll(line, "\t", "    "))
			if comment && width > 100 && strings.Contains(words, " ") {
				t.Errorf("%s:%d: the comment is wider than 100 columns, with tabs of 4", file, i+1)
			}
		}
	}
}

func TestNamesSayWhatTheyHold(t *testing.T) {
	for _, file := range goFiles(t) {
		for _, part := range strings.Split(strings.TrimSuffix(file, ".go"), "/") {
			for _, word := range strings.Split(part, "_") {
				switch word {
				case "common", "util", "utils", "helper", "helpers", "misc":
					t.Errorf("%s: %q says nothing about what is inside", file, word)
				}
			}
		}
	}
}

func TestEveryDependencyHasItsReason(t *testing.T) {
	mod, err := os.ReadFile("go.mod")
	if err != nil {
		t.Fatal(err)
	}
	reasons, err := os.ReadFile("docs/decisions/0002-dependencies.md")
	if err != nil {
		t.Fatal(err)
	}
	var direct []string
	for _, line := range strings.Split(string(mod), "\n") {
		f := strings.Fields(line)
		if len(f) >= 2 && strings.Contains(f[0], ".") && strings.HasPrefix(f[1], "v") && !strings.Contains(line, "// indirect") {
			direct = append(direct, f[0])
		}
	}
	sort.Strings(direct)
	if len(direct) == 0 {
		t.Fatal("go.mod names no direct dependency: the reading of it is broken")
	}
	for _, d := range direct {
		if !strings.Contains(string(reasons), "`"+d+"`") {
			t.Errorf("%s has no line of reason in docs/decisions/0002-dependencies.md", d)
		}
	}
}
