package book

import (
	"go/ast"
	"go/build"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// The tests in this file check the project's source code. They ignore test files.

// reusedFields lists the fields of Command and Event that have a different meaning in almost every
// kind.
var reusedFields = []string{"Seconds", "RefTag", "RefMsgType", "NextIn"}

// viewFiles lists the only files that may use the reusedFields.
var viewFiles = []string{"book/view_*.go", "book/command_codec.go", "fix/view_messages.go"}

// project parses and type-checks the project's packages. It does not load packages of other
// modules, and ignores the type errors that this causes.
type project struct {
	t        *testing.T
	files    *token.FileSet
	parsed   map[string][]*ast.File
	imported map[string]*types.Package
}

func newProject(t *testing.T) *project {
	return &project{t: t, files: token.NewFileSet(), parsed: map[string][]*ast.File{}, imported: map[string]*types.Package{}}
}

// parse returns the parsed files of a directory, without the test files. dir is relative to the
// project's root.
func (p *project) parse(dir string) []*ast.File {
	if files, known := p.parsed[dir]; known {
		return files
	}
	names, _ := filepath.Glob(filepath.Join("..", dir, "*.go"))
	for _, name := range slices.DeleteFunc(names, func(name string) bool { return strings.HasSuffix(name, "_test.go") }) {
		f, err := parser.ParseFile(p.files, name, nil, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			p.t.Fatal(err)
		}
		p.parsed[dir] = append(p.parsed[dir], f)
	}
	return p.parsed[dir]
}

func (p *project) check(dir string, info *types.Info) *types.Package {
	config := types.Config{Importer: p, Error: func(error) {}, IgnoreFuncBodies: info == nil, FakeImportC: true}
	checked, _ := config.Check(path.Join("exchange", dir), p.files, p.parse(dir), info)
	return checked
}

func (p *project) Import(name string) (*types.Package, error) {
	dir, own := strings.CutPrefix(name, "exchange/")
	if !own {
		return nil, &build.NoGoError{Dir: name}
	}
	if p.imported[dir] == nil {
		p.imported[dir] = p.check(dir, nil)
	}
	return p.imported[dir], nil
}

// fileOf returns the file and the line of a node. The file name is relative to the project's root.
func (p *project) fileOf(n ast.Node) (name string, line int) {
	at := p.files.Position(n.Pos())
	return strings.TrimPrefix(filepath.ToSlash(at.Filename), "../"), at.Line
}

func (p *project) inspect(dir string, visit func(ast.Node)) {
	for _, f := range p.parse(dir) {
		for n := range ast.Preorder(f) {
			visit(n)
		}
	}
}

// fieldNames returns each identifier in a package that selects or initializes a field with one of
// the names in reusedFields.
func (p *project) fieldNames(dir string) (names []*ast.Ident) {
	var called ast.Expr
	p.inspect(dir, func(n ast.Node) {
		var name *ast.Ident
		switch n := n.(type) {
		case *ast.CallExpr:
			called = n.Fun
		case *ast.SelectorExpr:
			if n != called {
				name = n.Sel
			}
		case *ast.KeyValueExpr:
			name, _ = n.Key.(*ast.Ident)
		}
		if name != nil && slices.Contains(reusedFields, name.Name) {
			names = append(names, name)
		}
	})
	return names
}

// Only the accessor methods in viewFiles may use the reusedFields of Command and Event. If the test
// cannot find a field's type, it assumes that the field belongs to Command or Event.
func TestOnlyViewsNameTheReusedFields(t *testing.T) {
	p, inViews := newProject(t), 0
	err := filepath.WalkDir("..", func(dir string, d fs.DirEntry, err error) error {
		if err != nil || !d.IsDir() || dir == ".." {
			return err
		} else if d.Name() == "testdata" || d.Name()[0] == '.' || filepath.ToSlash(dir) == "../book/internal" {
			return fs.SkipDir // book/internal cannot import this package
		}
		dir = strings.TrimPrefix(filepath.ToSlash(dir), "../")
		names, info := p.fieldNames(dir), types.Info{Uses: map[*ast.Ident]types.Object{}}
		if len(names) > 0 {
			p.check(dir, &info)
		}
		for _, name := range names {
			if field := info.Uses[name]; field != nil {
				declared := filepath.ToSlash(p.files.Position(field.Pos()).Filename)
				if declared != "../book/command.go" && declared != "../book/command_event.go" {
					continue
				}
			}
			file, line := p.fileOf(name)
			if slices.ContainsFunc(viewFiles, func(pattern string) bool {
				is, _ := path.Match(pattern, file)
				return is
			}) {
				inViews++
			} else {
				t.Errorf("%s:%d names %s of a command or an event: use a view of book/view_*.go", file, line, name.Name)
			}
		}
		return nil
	})
	if err != nil || inViews < 50 {
		t.Fatalf("found only %d names in the views: %v", inViews, err)
	}
}

// Code that creates or reads commands and events must use named constants for Codes, not character
// literals.
func TestCodesHaveNames(t *testing.T) {
	p := newProject(t)
	isCode := func(x ast.Expr) bool {
		name := types.ExprString(x)
		return name == "Code" || strings.HasSuffix(name, ".Code") || name == "m.phase" || strings.HasSuffix(name, "].State")
	}
	refuse := func(code ast.Expr, values ...ast.Expr) {
		for _, v := range values {
			if letter, is := v.(*ast.BasicLit); is && letter.Kind == token.CHAR && isCode(code) {
				file, line := p.fileOf(letter)
				t.Errorf("%s:%d has the letter %s: use its name in book/command_codes.go", file, line, letter.Value)
			}
		}
	}
	for _, dir := range []string{"book", "fix", "ouch", "internal/gateway/web"} {
		p.inspect(dir, func(n ast.Node) {
			switch n := n.(type) {
			case *ast.BinaryExpr:
				refuse(n.X, n.Y)
			case *ast.KeyValueExpr:
				refuse(n.Key, n.Value)
			case *ast.AssignStmt:
				for i, value := range n.Rhs {
					refuse(n.Lhs[i], value)
				}
			case *ast.SwitchStmt:
				for i := 0; n.Tag != nil && i < len(n.Body.List); i++ {
					refuse(n.Tag, n.Body.List[i].(*ast.CaseClause).List...)
				}
			}
		})
	}
}
