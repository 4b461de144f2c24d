package exchange_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// sourceFiles lists the Go files without tests.
func sourceFiles(t *testing.T) []string {
	return slices.DeleteFunc(goFiles(t), func(file string) bool { return strings.HasSuffix(file, "_test.go") })
}

// Package server is wiring and what the loop calls. A new role gets a package below it.
func TestTheServerStaysSmall(t *testing.T) {
	const most = 4500
	lines := 0
	for _, file := range sourceFiles(t) {
		if path.Dir(file) == "internal/server" {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			lines += strings.Count(string(text), "\n")
		}
	}
	if lines == 0 || lines > most {
		t.Errorf("internal/server has %d lines, and may have %d", lines, most)
	}
}

// plainlyWorded matches the files that use none of the retired words.
var plainlyWorded = regexp.MustCompile(`^(internal/(server/\w+|state|replicaapi|logon)/|book/view_)`)

var (
	// retiredNames says what to write in place of a part of a name.
	retiredNames = map[string]string{`(?i)twin`: "peer", `(?i)doors`: "connectionLimits", `(?i)patience`: "timeout",
		`(?i)standIn$`: "placeholder", `(?i)vacant`: "nextEvent", `^waits$`: "logWaiting"}
	// retiredPhrases does the same for comments.
	retiredPhrases = map[string]string{`tells whether`: "reports whether", `behind (the )?(entry|command)`: "after",
		`what is said of`: "the order's optional fields"}
)

func TestRetiredWordsStayOut(t *testing.T) {
	checked := 0
	for _, file := range sourceFiles(t) {
		if !plainlyWorded.MatchString(file) {
			continue
		}
		parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		refuse := func(retired map[string]string, text string) {
			for pattern, instead := range retired {
				if word := regexp.MustCompile(pattern).FindString(text); word != "" {
					t.Errorf("%s has %q: write %q", file, word, instead)
				}
			}
		}
		for _, comment := range parsed.Comments {
			refuse(retiredPhrases, strings.Join(strings.Fields(comment.Text()), " "))
		}
		names := map[string]bool{}
		ast.Inspect(parsed, func(n ast.Node) bool {
			if name, is := n.(*ast.Ident); is && !name.IsExported() {
				names[name.Name] = true
			}
			return true
		})
		for name := range names {
			refuse(retiredNames, name)
		}
		checked++
	}
	if checked < 50 {
		t.Errorf("only %d files were checked", checked)
	}
}

// A list of files in a package comment is read as complete. It may use * in a name.
func TestAListOfFilesNamesEveryFile(t *testing.T) {
	const listFrom = 5 // fewer names are examples
	byPackage := map[string][]string{}
	for _, file := range sourceFiles(t) {
		byPackage[path.Dir(file)] = append(byPackage[path.Dir(file)], path.Base(file))
	}
	named, lists := regexp.MustCompile(`(?:^|[^/\w*])([\w*]+\.go)\b`), 0
	for dir, files := range byPackage {
		var listed []string
		for _, file := range files {
			parsed, err := parser.ParseFile(token.NewFileSet(), path.Join(dir, file), nil, parser.PackageClauseOnly|parser.ParseComments)
			if err != nil {
				t.Fatal(err)
			}
			for _, name := range named.FindAllStringSubmatch(parsed.Doc.Text(), -1) {
				if !strings.HasSuffix(name[1], "_test.go") {
					listed = append(listed, name[1])
				}
			}
		}
		if len(listed) < listFrom {
			continue
		}
		lists++
		for _, pattern := range listed {
			if !slices.ContainsFunc(files, func(file string) bool { return matches(pattern, file) }) {
				t.Errorf("the comment of package %s names %s, which it does not have", dir, pattern)
			}
		}
		missing := slices.DeleteFunc(slices.Clone(files), func(file string) bool {
			return file == "doc.go" || strings.HasPrefix(file, "planted") ||
				slices.ContainsFunc(listed, func(pattern string) bool { return matches(pattern, file) })
		})
		if len(missing) > 0 {
			t.Errorf("the comment of package %s lists files, but not %s", dir, strings.Join(missing, " "))
		}
	}
	if lists < 5 {
		t.Errorf("only %d lists were found", lists)
	}
}

func matches(pattern, file string) bool {
	is, _ := path.Match(pattern, file)
	return is
}
