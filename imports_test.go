package exchange_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// layout_test.go checks each import by itself. These tests check what only all imports together
// show.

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

func TestPackagesThatStayApart(t *testing.T) {
	g := readImportGraph(t)
	for _, rule := range []struct{ from, to, why string }{
		{"internal/daemon", "internal/lab", "the command passes what a drill needs in daemon.Options"},
		{"internal/config", "internal/gateway", "the settings of logons are in internal/logon"},
		{"internal/state", "internal/gateway", "the outbox notifies the gateways through state.Gateways"},
	} {
		if len(g[rule.from]) == 0 {
			t.Errorf("there is no package %s", rule.from)
		}
		if chain := g.chain(rule.from, rule.to); chain != nil {
			t.Errorf("%s: %s", strings.Join(chain, " imports "), rule.why)
		}
	}
}

// The two tests above would pass if indirect imports were not followed.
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
	for _, c := range []struct {
		name, suffix string // of the table, and of the files that it is for
		table        map[string][]string
	}{{"mayImport", ".go", mayImport}, {"testsMayImport", "_test.go", testsMayImport}} {
		imported := map[string][]string{} // by row
		for file, imports := range files {
			if governing, ok := row(c.table, path.Dir(file)); ok && strings.HasSuffix(file, c.suffix) {
				imported[governing] = append(imported[governing], imports...)
			}
		}
		for _, governing := range slices.Sorted(maps.Keys(c.table)) {
			for _, permitted := range c.table[governing] {
				if !anyWithin(imported[governing], permitted) {
					t.Errorf("%s: %s does not import %s; remove the permission", c.name, governing, permitted)
				}
			}
		}
	}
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
			if found++; !within(file, mayCall[selector.Sel.Name]) {
				t.Errorf("%s calls %s: use state.Executor or state.AppendCommands", file, selector.Sel.Name)
			}
		}
	}
	if found == 0 {
		t.Error("nothing calls these functions: were they renamed?")
	}
}
