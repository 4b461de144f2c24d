package main

import (
	"cmp"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"log"
	"os"
	"path"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

const (
	sourcePrefix = "in the source: "
	objectPrefix = sourcePrefix + "a JSON object with "
	metricPrefix = sourcePrefix + "the metric "
)

// source has the JSON objects and the metric names of a tree. An object is a struct with json
// tags. It is known by its keys alone, and is still there if any struct has all of them.
type source struct {
	objects [][]string
	metrics []string
}

// structType is a struct, with the file and the directory that declare it.
type structType struct {
	*ast.StructType
	file *ast.File
	dir  string
}

var metricName = regexp.MustCompile(`^"(exchange(?:_[a-z0-9]+)+)"$`)

func readSource(tree string) (*source, error) {
	s, named := new(source), map[string]structType{}
	var structs []structType
	err := fs.WalkDir(os.DirFS(tree), ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil || name == ".":
			return err
		case entry.IsDir() && isNoProduct(tree, name):
			return fs.SkipDir
		case !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go"):
			return nil
		}
		file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(tree, name), nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for node := range ast.Preorder(file) {
			switch n := node.(type) {
			case *ast.TypeSpec:
				if t, is := n.Type.(*ast.StructType); is {
					named[path.Dir(name)+"."+n.Name.Name] = structType{t, file, path.Dir(name)}
				}
			case *ast.StructType:
				structs = append(structs, structType{n, file, path.Dir(name)})
			case *ast.BasicLit:
				if m := metricName.FindStringSubmatch(n.Value); m != nil {
					s.metrics = append(s.metrics, m[1])
				}
			}
		}
		return nil
	})
	for _, t := range structs {
		if keys, tagged := t.keys(named); tagged && len(keys) > 0 {
			slices.Sort(keys)
			s.objects = append(s.objects, slices.Compact(keys))
		}
	}
	return s, err
}

// isNoProduct reports whether a folder has examples, test data, tools or another module.
func isNoProduct(tree, dir string) bool {
	_, err := os.Stat(filepath.Join(tree, dir, "go.mod"))
	base := path.Base(dir)
	return err == nil || base[0] == '.' || base == "testdata" || dir == "docs" || dir == "packaging"
}

// keys returns the struct's JSON keys, with those of embedded structs, and whether any has a tag.
func (t structType) keys(named map[string]structType) (keys []string, tagged bool) {
	for _, field := range t.Fields.List {
		var key string
		if field.Tag != nil {
			tag, _ := strconv.Unquote(field.Tag.Value)
			key, _, _ = strings.Cut(reflect.StructTag(tag).Get("json"), ",")
		}
		switch {
		case key == "-":
		case key != "":
			keys, tagged = append(keys, key), true
		case len(field.Names) == 0:
			if embedded, known := named[t.typeName(field.Type)]; known {
				more, moreTagged := embedded.keys(named)
				keys, tagged = append(keys, more...), tagged || moreTagged
			}
		default:
			for _, name := range field.Names {
				if name.IsExported() {
					keys = append(keys, name.Name)
				}
			}
		}
	}
	return keys, tagged
}

// typeName returns an embedded type as DIRECTORY.NAME.
func (t structType) typeName(embedded ast.Expr) string {
	switch e := embedded.(type) {
	case *ast.StarExpr:
		return t.typeName(e.X)
	case *ast.Ident:
		return t.dir + "." + e.Name
	case *ast.SelectorExpr:
		for _, imported := range t.file.Imports {
			dir := strings.TrimPrefix(strings.Trim(imported.Path.Value, `"`), "exchange/")
			if cmp.Or(imported.Name, ast.NewIdent(path.Base(dir))).Name == e.X.(*ast.Ident).Name {
				return dir + "." + e.Sel.Name
			}
		}
	}
	return ""
}

func (s *source) lines() (lines []string) {
	for _, keys := range s.objects {
		lines = append(lines, objectPrefix+strings.Join(keys, " "))
	}
	for _, name := range s.metrics {
		lines = append(lines, metricPrefix+name)
	}
	return lines
}

// has reports whether a line of a baseline holds. If an object is gone, it logs the keys that the
// most similar one lacks.
func (s *source) has(line string) bool {
	if name, is := strings.CutPrefix(line, metricPrefix); is {
		return slices.Contains(s.metrics, name)
	}
	wanted := strings.Fields(strings.TrimPrefix(line, objectPrefix))
	fewest := wanted
	for _, keys := range s.objects {
		lacking := slices.DeleteFunc(slices.Clone(wanted), func(key string) bool { return slices.Contains(keys, key) })
		if len(lacking) < len(fewest) {
			fewest = lacking
		}
	}
	if len(fewest) > 0 {
		log.Printf("the most similar struct lacks the keys %v of %v", fewest, wanted)
	}
	return len(fewest) == 0
}
