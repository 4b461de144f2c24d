package exchange_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// These tests check the rules of docs/internals/ARCHITECTURE.md, over direct and indirect imports.

// importsByFile returns the imports of each Go file, under all build tags. The paths of our own
// packages begin below the module.
func importsByFile(t *testing.T) map[string][]string {
	t.Helper()
	all := map[string][]string{}
	for _, file := range goFiles(t) {
		parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.ImportsOnly)
		if err != nil {
			t.Fatal(err)
		}
		for _, spec := range parsed.Imports {
			imported, _ := strconv.Unquote(spec.Path.Value)
			all[file] = append(all[file], strings.TrimPrefix(imported, module+"/"))
		}
	}
	return all
}

// importGraph has the imports of each package, without those of its tests.
type importGraph map[string][]string

func readImportGraph(t *testing.T) importGraph {
	g := importGraph{}
	for file, imports := range importsByFile(t) {
		if pkg := path.Dir(file); !strings.HasSuffix(file, "_test.go") {
			g[pkg] = slices.Compact(slices.Sorted(slices.Values(append(g[pkg], imports...))))
		}
	}
	return g
}

// chain returns a shortest chain of imports from a package to a folder or a package below it; nil:
// there is none.
func (g importGraph) chain(from, folder string) []string {
	chains := map[string][]string{from: {from}}
	for queue := []string{from}; len(queue) > 0; queue = queue[1:] {
		if within(queue[0], []string{folder}) {
			return chains[queue[0]]
		}
		for _, next := range g[queue[0]] {
			if chains[next] == nil {
				chains[next], queue = append(slices.Clone(chains[queue[0]]), next), append(queue, next)
			}
		}
	}
	return nil
}

func TestOnlyProgramsAndTheLabReachTheServer(t *testing.T) {
	may := []string{"internal/server", "internal/daemon", "internal/lab/simulate", "internal/lab/bench", "cmd"}
	g := readImportGraph(t)
	for _, pkg := range slices.Sorted(maps.Keys(g)) {
		if chain := g.chain(pkg, "internal/server"); chain != nil && !within(pkg, may) {
			t.Errorf("%s: use internal/replicaapi to ask a replica, and internal/state to read its files",
				strings.Join(chain, " imports "))
		}
	}
}

// The layers of docs/internals/ARCHITECTURE.md. A folder stands for all packages in and below it.
const (
	protocols = "fix ouch " + marketData
	// The packages of these two that other programs cannot import are below internal.
	marketData = "marketdata internal/marketdata"
	consensus  = "consensus internal/consensus"
	libraries  = "book rdmaio kv ring connect " + consensus + " " + protocols
	// replicaParts leaves out the small packages that libraries share, such as internal/disk.
	replicaParts = "internal/daemon internal/server internal/state internal/replicaapi internal/gateway " +
		"internal/logon internal/store internal/records internal/config internal/reference internal/admin " +
		"internal/ledger internal/listing internal/apikey internal/schedule internal/page internal/advice " +
		"internal/health"
	tools = "cmd packaging internal/client internal/cluster internal/localcluster internal/demo internal/doctor " +
		"internal/inspect internal/backup internal/play internal/export internal/bridge internal/lab " +
		"internal/replicate internal/install internal/remote"
)

// apartRule says that no package of the folders in from may reach one of the folders in to.
type apartRule struct{ from, to, why string }

var apartRules = []apartRule{
	{libraries, replicaParts + " " + tools + " internal/cli internal/membership", "other programs import the libraries"},
	{replicaParts, tools, "a replica does not depend on the tools that start, ask or test it"},
	{"book", consensus + " rdmaio kv ring " + protocols, "the book needs no other library"},
	{"book", "net os/exec log internal/disk", "the book is called, and does not call out"},
	{"rdmaio", consensus + " book kv ring " + protocols, "rdmaio needs no other library"},
	{consensus, "book kv ring " + protocols, "consensus replicates bytes, for any application"},
	{protocols, consensus + " rdmaio kv ring", "a protocol works with any source of commands and events"},
	{"fix", "ouch " + marketData, "the protocols of order entry meet only in the book"},
	{"ouch", "fix " + marketData, "the protocols of order entry meet only in the book"},
	{"ring", consensus + " book rdmaio kv " + protocols, "a ring carries the bytes of any protocol"},
	{"kv cmd/replicate internal/replicate internal/membership internal/localcluster", "book",
		"the replicated applications do not contain the exchange"},
	{"internal/gateway/eventloop", protocols, "the event loop serves protocols through their adapters"},
	{"internal/remote", "internal/cluster", "requests work with any cluster, whoever has started it"},
	{"internal/config", "internal/gateway", "the settings of logons are in internal/logon"},
	{"internal/state", "internal/gateway", "the outbox notifies the gateways through state.Gateways"},
	{libraries + " " + replicaParts + " " + tools, "internal/testprogram", "only tests build the programs"},
}

// breaches returns a line for each chain of imports that a rule forbids.
func (g importGraph) breaches(rules []apartRule) (found []string) {
	for _, rule := range rules {
		for _, pkg := range slices.Sorted(maps.Keys(g)) {
			if !within(pkg, strings.Fields(rule.from)) {
				continue
			}
			for _, folder := range strings.Fields(rule.to) {
				if chain := g.chain(pkg, folder); chain != nil {
					found = append(found, strings.Join(chain, " imports ")+": "+rule.why)
				}
			}
		}
	}
	return found
}

func TestPackagesThatStayApart(t *testing.T) {
	g := readImportGraph(t)
	for _, breach := range g.breaches(apartRules) {
		t.Error(breach)
	}
	for _, folder := range strings.Fields(libraries + " " + replicaParts + " " + tools) {
		if !anyWithin(slices.Collect(maps.Keys(g)), folder) {
			t.Errorf("there is no package in %s", folder)
		}
	}
}

func TestAForbiddenImportIsFound(t *testing.T) {
	today := readImportGraph(t)
	for from, to := range map[string]string{
		"book/internal/levels": "consensus",
		"consensus/journal":    "book",
		"internal/rate":        "internal/config", // The libraries import internal/rate.
		"internal/daemon":      "internal/lab/drill",
	} {
		g := maps.Clone(today)
		g[from] = append(slices.Clone(g[from]), to)
		if len(g.breaches(apartRules)) == 0 {
			t.Errorf("%s may import %s", from, to)
		}
	}
}

// The tests above would pass if indirect imports were not followed.
func TestImportsAreFollowed(t *testing.T) {
	g := importGraph{"tool": {"fmt", "library"}, "library": {"server/part"}, "other": {"serverless"}}
	if chain := g.chain("tool", "server"); !slices.Equal(chain, []string{"tool", "library", "server/part"}) {
		t.Errorf("from tool: %v", chain)
	}
	if chain := g.chain("other", "server"); chain != nil {
		t.Errorf("from other: %v", chain)
	}
}

// A permission that nothing uses would let the next wrong import pass.
func TestEveryPermissionIsUsed(t *testing.T) {
	files := importsByFile(t)
	for dependency, places := range dependencyOnlyIn {
		var users []string
		for file, imports := range files {
			if anyWithin(imports, dependency) {
				users = append(users, file)
			}
		}
		for _, place := range places {
			if !anyWithin(users, place) {
				t.Errorf("dependencyOnlyIn: %s does not import %s; remove the permission", place, dependency)
			}
		}
	}
}

// Planted bugs are in patches (CONTRIBUTING.md), so that a reader of the product meets none.
func TestOnlyBuildsWithPlantedBugsImportTheirSwitch(t *testing.T) {
	found := 0
	for file, imports := range importsByFile(t) {
		if !slices.Contains(imports, "internal/planted") {
			continue
		}
		found++
		if !needsTag(t, file, "planted") {
			t.Errorf("%s imports internal/planted: move the bug to testdata/planted.patch", file)
		}
	}
	if found == 0 {
		t.Error("nothing imports internal/planted: was it renamed?")
	}
}

// needsTag reports whether the file's build constraint is the tag, or joins it to others with &&.
func needsTag(t *testing.T, file, tag string) bool {
	t.Helper()
	source, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	line, _, _ := strings.Cut(string(source), "\n")
	terms, constrained := strings.CutPrefix(line, "//go:build ")
	return constrained && !strings.Contains(terms, "||") && slices.Contains(strings.Split(terms, " && "), tag)
}

func anyWithin(paths []string, folder string) bool {
	return slices.ContainsFunc(paths, func(p string) bool { return within(p, []string{folder}) })
}

// Package state executes every entry of the log. streams.go decodes clients' requests, which are
// not entries yet.
func TestOnePackageExecutesEntries(t *testing.T) {
	mayCall := map[string][]string{
		"DecodeCommand": {"internal/state", "internal/server/streams.go"},
		"ApplyInParts":  {"internal/state"},
		"ApplyAll":      {},
	}
	found := 0
	for _, file := range goFiles(t) {
		if strings.HasSuffix(file, "_test.go") || within(file, []string{"book", "internal/lab"}) {
			continue
		}
		parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for node := range ast.Preorder(parsed) {
			selector, ok := node.(*ast.SelectorExpr)
			if !ok || mayCall[selector.Sel.Name] == nil {
				continue
			}
			found++
			if !within(file, mayCall[selector.Sel.Name]) {
				t.Errorf("%s calls %s: use state.Executor or state.AppendCommands", file, selector.Sel.Name)
			}
		}
	}
	if found == 0 {
		t.Error("nothing calls these functions: were they renamed?")
	}
}
