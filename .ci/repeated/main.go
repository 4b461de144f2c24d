// Command repeated finds the tests that do the same with the build tag long as without it. The
// stage test has run them, so the stages with the tag need not repeat them. The command prints a
// pattern for `go test -skip`.
//
//	go run ./.ci/repeated DIRECTORY...
//
// A test differs if its file needs the tag, or if it reaches one of the names in switches through
// the declarations in its package's test files. Names are compared without their types and scopes,
// so in doubt a test runs again.
package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"log"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// switches are the names by which a test can learn of its stage: those of package testnet, and the
// search for a program that only a later stage installs.
var switches = []string{"Long", "Share", "LookPath"}

var (
	needsTag = regexp.MustCompile(`(?m)^//go:build.*\blong\b`)
	testName = regexp.MustCompile(`^(Test|Fuzz)`)
)

func main() {
	log.SetFlags(0)
	names, err := repeated(os.Args[1:])
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("^(%s)$\n", strings.Join(names, "|"))
}

// repeated returns the names of the tests that differ in none of the packages.
func repeated(dirs []string) ([]string, error) {
	differs := map[string]bool{}
	for _, dir := range dirs {
		uses, err := readPackage(dir)
		if err != nil {
			return nil, err
		}
		for name := range uses {
			if testName.MatchString(name) {
				differs[name] = differs[name] || uses.reachSwitch(name, "init", "TestMain")
			}
		}
	}
	maps.DeleteFunc(differs, func(_ string, differs bool) bool { return differs })
	return slices.Sorted(maps.Keys(differs)), nil
}

// uses has the names that each declaration mentions.
type uses map[string][]string

func readPackage(dir string) (uses, error) {
	paths, err := filepath.Glob(filepath.Join(dir, "*_test.go"))
	if err != nil {
		return nil, err
	}
	u := uses{}
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, text, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		if needsTag.Match(text) {
			u.addLong(file)
		} else {
			u.addQuick(file)
		}
	}
	return u, nil
}

// addLong adds a file that needs the tag. A quick test cannot name its declarations, but its init
// can add cases to a quick test.
func (u uses) addLong(file *ast.File) {
	for _, declaration := range file.Decls {
		f, isFunction := declaration.(*ast.FuncDecl)
		if !isFunction {
			continue
		}
		name := f.Name.Name
		if name == "init" || testName.MatchString(name) && name != "TestMain" {
			u[name] = append(u[name], switches...)
		}
	}
}

func (u uses) addQuick(file *ast.File) {
	ast.Inspect(file, func(node ast.Node) bool {
		switch d := node.(type) {
		case *ast.FuncDecl:
			name := d.Name.Name
			if d.Recv != nil { // A test that reaches a type may call any of its methods.
				name = namesIn(d.Recv.List[0].Type)[0]
			}
			u[name] = append(u[name], namesIn(d)...)
			return false
		case *ast.TypeSpec:
			u[d.Name.Name] = append(u[d.Name.Name], namesIn(d)...)
			return false
		case *ast.ValueSpec:
			for _, name := range d.Names {
				u[name.Name] = append(u[name.Name], namesIn(d)...)
			}
			return false
		}
		return true
	})
}

func namesIn(declaration ast.Node) (names []string) {
	for node := range ast.Preorder(declaration) {
		if name, is := node.(*ast.Ident); is {
			names = append(names, name.Name)
		}
	}
	return names
}

// reachSwitch reports whether one of the names leads to a switch.
func (u uses) reachSwitch(names ...string) bool {
	seen := map[string]bool{}
	for len(names) > 0 {
		name := names[0]
		names = names[1:]
		if slices.Contains(switches, name) {
			return true
		}
		if !seen[name] {
			seen[name] = true
			names = append(names, u[name]...)
		}
	}
	return false
}
