// Package exchange_test holds what must be true of the tree itself: who may import whom, formatting
// and names.
package exchange_test

import (
	"go/format"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"sort"
	"strconv"
	"strings"
	"testing"
	"unicode/utf8"
)

const module = "exchange"

// mayImport is the architecture as a table: a package (and all below it, unless they have a row of
// their own) may import these of our packages (and what lies below them). A package without a row
// fails the test.
var mayImport = map[string][]string{
	"book":                       {"book/internal", "internal/fixedpoint", "internal/localtime"},
	"book/internal/state":        {},
	"book/internal/table":        {},
	"book/internal/clientid":     {"book/internal/state", "book/internal/table"},
	"book/internal/levels":       {"book/internal/state", "book/internal/table", "book/internal/clientid"},
	"book/internal/session":      {"book/internal/state", "book/internal/clientid"},
	"book/internal/refdata":      {"book/internal/state", "book/internal/clientid"},
	"book/internal/auction":      {},
	"book/internal/sorted":       {"book/internal/state"},
	"book/internal/risk":         {},
	"book/internal/trades":       {"book/internal/state", "book/internal/clientid"},
	"rdmaio":                     {},
	"rdmaio/internal":            {"rdmaio"},
	"rdmaio/rdmaiotest":          {"rdmaio"},
	"rdmaio/sim":                 {"rdmaio"},
	"rdmaio/shm":                 {"rdmaio", "internal/blocking"},
	"rdmaio/tcp":                 {"rdmaio", "internal/distance", "internal/names"},
	"internal/distance":          {},
	"rdmaio/verbs":               {"rdmaio", "internal/names", "internal/blocking"},
	"consensus":                  {"rdmaio"},
	"consensus/journal":          {"consensus", "consensus/journal", "internal/disk", "internal/blocking"},
	"consensus/replica":          {"consensus", "rdmaio", "consensus/replica", "internal/distance", "internal/proxied", "internal/names"},
	"internal/fixedpoint":        {},
	"internal/currency":          {},
	"internal/listing":           {"book", "internal/currency", "internal/fixedpoint"},
	"internal/apikey":            {"book"},
	"internal/localtime":         {},
	"internal/schedule":          {"book", "internal/localtime"},
	"fix":                        {"book", "internal/fixedpoint", "internal/localtime", "internal/rate"},
	"fix/echo":                   {"book", "fix"},
	"fix/dictionary":             {},
	"ouch/soupbin":               {},
	"ouch":                       {"book", "ouch/soupbin", "internal/rate"},
	"marketdata":                 {"book", "ouch/soupbin", "marketdata", "internal/connlimit", "internal/currency", "internal/fixedpoint", "internal/rate"},
	"internal/cli/textfile":      {},
	"internal/cli/spelling":      {},
	"internal/cli/usage":         {"internal/cli/spelling"},
	"internal/cli/helptext":      {},
	"internal/cli/lineedit":      {},
	"internal/cli/release":       {},
	"internal/cli/manual":        {"internal/cli/release"},
	"internal/lab/orderflow":     {"book", "internal/cli/textfile"},
	"internal/store/archive":     {"internal/disk"},
	"internal/store/oldids":      {"book", "internal/disk"},
	"internal/store/reports":     {"book", "internal/store/archive"},
	"internal/gateway/admission": {"internal/connlimit", "internal/distance", "internal/rate", "internal/proxied", "internal/ringlink"},
	"internal/gateway/eventloop": {"book", "consensus/replica/thread", "internal/ringlink", "internal/store/reports"},
	"internal/gateway/fix":       {"book", "fix", "internal/gateway/eventloop", "internal/store/reports"},
	"internal/gateway/ouch":      {"book", "ouch", "internal/gateway/eventloop", "internal/store/reports"},
	"internal/gateway/web":       {"book", "internal/apikey", "internal/fixedpoint", "internal/gateway", "internal/logon", "internal/listing", "internal/rate", "internal/store/reports", "marketdata/bulk", "marketdata/web", "marketdata/ws", "internal/ledger"},
	"internal/client/rest":       {"internal/apikey"},
	"internal/gateway/idle":      {},
	"internal/gateway":           {"internal/apikey", "book", "fix", "ouch", "internal/store/reports", "internal/gateway", "internal/logon", "internal/proxied", "internal/listing", "internal/ringlink"},
	"internal/ringlink":          {},
	"ring":                       {"internal/ringlink"},
	"internal/config":            {"book", "internal/fixedpoint", "internal/listing", "internal/schedule", "consensus", "rdmaio", "marketdata/web", "internal/logon", "internal/store", "internal/cli", "internal/membership"},
	"internal/reference":         {"book", "internal/config", "internal/logon", "internal/listing", "internal/cli/spelling", "internal/cli/textfile"},
	"internal/admin":             {"internal/apikey", "book", "internal/fixedpoint", "internal/listing", "internal/schedule", "internal/config", "internal/logon", "internal/reference", "internal/cli/spelling", "internal/cli/textfile", "internal/membership", "internal/ledger"},
	"internal/page":              {},
	"internal/machine":           {},
	"internal/daemon":            {"consensus", "internal/cli", "internal/config", "internal/gateway", "internal/machine", "internal/server", "internal/membership", "internal/replicaapi"},
	"internal/doctor":            {"internal/ringlink", "book", "internal/admin", "internal/reference", "consensus/replica", "internal/cluster", "internal/config", "internal/machine", "internal/records", "internal/membership", "internal/replicaapi", "internal/disk", "internal/names"},
	"internal/cli/login":         {"internal/cli/textfile", "internal/config"},
	"internal/bridge":            {"book", "consensus", "internal/bridge", "internal/export", "internal/listing", "internal/records", "internal/replicaapi"},
	"internal/bridge/natstest":   {"testnet"},
	"internal/demo":              {"internal/admin", "internal/demo", "internal/play", "internal/fixedpoint", "internal/bridge", "book", "internal/client", "internal/cluster", "internal/config", "internal/replicaapi", "internal/page"},
	"internal/inspect":           {"book", "consensus/journal", "marketdata/itch", "ouch/soupbin", "internal/cli", "internal/config", "internal/export", "internal/records", "internal/fixedpoint", "internal/listing", "internal/replicaapi"},
	"internal/ledger":            {"book", "consensus", "internal/config", "internal/records"},
	"internal/export":            {"book", "consensus/journal", "fix", "ouch", "internal/admin", "internal/cli/spelling", "internal/disk", "internal/export", "internal/records", "internal/schedule", "internal/fixedpoint", "internal/ledger"},
	"internal/export/table":      {"internal/fixedpoint"},
	"internal/records":           {"book", "consensus", "internal/config", "internal/disk", "internal/store", "internal/state"},
	"internal/replicaapi":        {"book", "consensus/replica", "internal/cli/release", "internal/config", "internal/membership", "internal/names", "internal/proxied", "internal/records", "internal/schedule"},
	"internal/state":             {"book", "consensus/journal", "consensus/replica", "internal/config", "internal/store", "marketdata/bulk", "marketdata/feed", "marketdata/itch", "marketdata/ws", "ouch"},
	"internal/backup":            {"book", "consensus", "internal/config", "internal/store", "internal/disk", "internal/records", "internal/membership", "internal/state"},
	"internal/server":            {"book", "consensus", "fix", "internal/admin", "internal/config", "internal/disk", "internal/gateway", "internal/logon", "internal/membership", "internal/names", "internal/records", "internal/reference", "internal/replicaapi", "internal/state", "internal/store/archive", "internal/store/oldids", "internal/store/reports", "marketdata/client", "marketdata/depth", "marketdata/feed", "marketdata/itch", "marketdata/web", "marketdata/ws", "ouch", "rdmaio", "internal/ledger"},
	"internal/server/leader":     {"book", "internal/admin", "internal/config", "internal/gateway", "internal/reference", "internal/replicaapi", "internal/schedule", "internal/server/peers"},
	"internal/server/publish":    {"book", "consensus/replica", "internal/config", "internal/gateway", "internal/names", "internal/replicaapi", "internal/server/ports", "internal/server/ticker", "marketdata", "ouch/soupbin"},
	"internal/server/peers":      {"book", "consensus/replica", "internal/config", "internal/replicaapi", "internal/schedule", "internal/server/ticker"},
	"internal/server/httpapi":    {"book", "consensus/journal", "consensus/replica", "internal/admin", "internal/config", "internal/gateway", "internal/logon", "internal/membership", "internal/names", "internal/page", "internal/proxied", "internal/records", "internal/replicaapi", "internal/schedule", "internal/server/leader", "internal/server/metrics", "internal/server/peers", "internal/server/ports", "internal/server/publish", "internal/store/reports", "marketdata/bulk", "marketdata/feed", "marketdata/web", "rdmaio"},
	"internal/server/metrics":    {"book", "consensus/journal", "consensus/replica", "internal/cli/textfile", "internal/config", "internal/disk", "internal/gateway", "internal/logon", "internal/records", "internal/replicaapi", "internal/server/peers", "internal/server/ports", "internal/server/publish", "internal/server/ticker", "internal/state", "internal/store/archive"},
	"internal/server/ports":      {"internal/config", "internal/gateway", "internal/names", "internal/proxied", "marketdata/bulk", "marketdata/web", "ouch/soupbin"},
	"internal/server/ticker":     {},
	"internal/play":              {"book", "internal/cli/spelling", "internal/cli/textfile", "internal/client", "internal/fixedpoint", "internal/lab/orderflow", "marketdata/itch", "ouch"},
	"internal/demo/market":       {"book", "internal/cli/spelling", "internal/cli/textfile", "internal/client", "internal/cluster", "internal/config", "internal/fixedpoint", "internal/listing", "internal/logon", "internal/play", "internal/reference"},
	"internal/demo/counterparty": {"internal/client", "internal/fixedpoint", "internal/play", "marketdata/client", "marketdata/depth", "ouch"},
	"internal/server/standby":    {"consensus/replica", "internal/config", "internal/replicaapi"},
	"internal/client":            {"fix", "ouch", "book", "ring", "internal/ringlink"},
	"internal/client/watch":      {"marketdata", "internal/cluster", "internal/cli/textfile"},
	"internal/client/desk":       {"fix", "ouch", "book", "internal/client", "internal/cli/spelling", "internal/fixedpoint"},
	"internal/cluster":           {"internal/ringlink", "internal/fixedpoint", "internal/names", "internal/apikey", "internal/reference", "consensus", "internal/admin", "internal/config", "internal/logon", "internal/cli/outfile", "internal/cli/textfile", "internal/machine", "internal/localcluster", "book", "internal/membership", "internal/replicaapi", "internal/records", "internal/state"},
	"internal/membership":        {"consensus", "internal/names"},
	"internal/localcluster":      {"consensus/replica"},
	"internal/lab/drill":         {"ring", "internal/ringlink", "internal/apikey", "internal/records", "internal/fixedpoint", "internal/cli", "internal/admin", "book", "consensus", "fix", "ouch", "marketdata", "internal/cluster", "internal/config", "internal/gateway", "internal/logon", "internal/client", "internal/lab/orderflow", "internal/machine", "internal/replicaapi"},
	"internal/cli":               {"internal/cli"},
	"internal/cli/outfile":       {"internal/disk"},
	"internal/lab/drill/disk":    {"consensus/journal"},
	"internal/lab/bench":         {"ring", "internal/ringlink", "internal/apikey", "book", "consensus", "rdmaio", "fix", "ouch", "marketdata", "internal/config", "internal/server", "internal/logon", "internal/cluster", "internal/localcluster", "internal/lab/orderflow", "internal/cli/release", "internal/machine"},
	"internal/lab/simulate":      {"book", "consensus", "rdmaio", "fix", "ouch", "marketdata", "internal/config", "internal/server", "internal/gateway", "internal/logon", "internal/client", "internal/admin"},
	"kv":                         {"consensus/replica", "rdmaio", "kv"},
	"cmd/replicate":              {"consensus", "kv", "internal/replicate", "internal/cli", "internal/localcluster", "internal/membership"},
	"internal/replicate":         {"internal/names", "consensus", "kv", "internal/replicate", "internal/cli", "internal/blocking", "internal/localcluster", "internal/membership"},
	"packaging":                  {"internal/cli/release"},
	"cmd/exchange":               {"ring", "book", "consensus", "fix", "marketdata", "ouch", "internal"},
	"internal/disk":              {"internal/blocking"},
	"internal/blocking":          {},
	"internal/connlimit":         {},
	"internal/rate":              {},
	"internal/proxied":           {},
	"internal/names":             {},
	"internal/logon":             {"book", "fix", "internal/cli/textfile", "internal/store/reports"},
	"internal/testprogram":       {"internal/localcluster"},
	"testnet":                    {},
	"docs/examples":              {"book", "fix", "ouch", "marketdata"},
}

// testsMayImport adds what tests of a package may use beyond its row: a provider to run on, the
// state machine to talk to.
var testsMayImport = map[string][]string{
	"fix":                  {"internal/listing"},
	"consensus":            {"rdmaio/sim"},
	"rdmaio":               {"rdmaio"},
	"internal/gateway":     {"ring"},
	"internal/gateway/web": {"internal/client/rest", "marketdata"},
	"marketdata":           {"book", "marketdata", "internal/listing"},
	"docs/examples":        {"internal/cluster"},
	"internal/backup":      {"internal/server"},
	"internal/export":      {"consensus", "marketdata/itch"},
}

// dependencyOnlyIn lists the packages that may import an outside library.
var dependencyOnlyIn = map[string][]string{
	"github.com/rs/zerolog":             {"internal", "marketdata/web"},
	"github.com/valyala/fasthttp":       {"internal", "marketdata/web"},
	"github.com/fasthttp/websocket":     {"docs/examples", "cmd/exchange", "internal", "marketdata/web"},
	"github.com/shopspring/decimal":     {"internal"},
	"github.com/prometheus":             {"cmd/exchange", "internal/server"},
	"github.com/parquet-go/parquet-go":  {"internal/export/table", "internal/export/decimals_test.go"},
	"github.com/nats-io/nats.go":        {"internal/bridge", "docs/examples"},
	"github.com/nats-io/nats-server/v2": {"internal/demo"},
	"github.com/spf13/cobra":            {"cmd", "internal/cli"},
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

// row finds the table row that governs a package: the longest prefix.
func row[T any](table map[string]T, pkg string) (string, bool) {
	for p := pkg; p != "." && p != ""; p = filepath.ToSlash(filepath.Dir(p)) {
		if _, ok := table[p]; ok {
			return p, true
		}
	}
	return "", false
}

func within(path string, dirs []string) bool {
	for _, d := range dirs {
		if path == d || strings.HasPrefix(path, d+"/") {
			return true
		}
	}
	return false
}

func TestWhoMayImportWhom(t *testing.T) {
	for _, file := range goFiles(t) {
		pkg := filepath.ToSlash(filepath.Dir(file))
		if pkg == "." {
			continue
		}
		governing, ok := row(mayImport, pkg)
		if !ok {
			t.Errorf("%s: package %s has no row in mayImport: say what it may import", file, pkg)
			continue
		}
		allowed := append([]string{pkg}, mayImport[governing]...)
		if strings.HasSuffix(file, "_test.go") {
			allowed = append(allowed, "testnet", "internal/testprogram")
			if r, ok := row(testsMayImport, pkg); ok {
				allowed = append(allowed, testsMayImport[r]...)
			}
			if within(pkg, []string{"rdmaio"}) {
				allowed = append(allowed, "rdmaio/rdmaiotest")
			}
		}
		parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.ImportsOnly)
		if err != nil {
			t.Errorf("%s: %v", file, err)
			continue
		}
		for _, imp := range parsed.Imports {
			path, _ := strconv.Unquote(imp.Path.Value)
			if rest, ours := strings.CutPrefix(path, module+"/"); ours && !within(rest, allowed) {
				t.Errorf("%s imports %s: %s may import only %v", file, rest, governing, mayImport[governing])
			}
			for dep, packages := range dependencyOnlyIn {
				if within(path, []string{dep}) && !within(file, packages) {
					t.Errorf("%s imports %s, which belongs only in %v", file, path, packages)
				}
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
