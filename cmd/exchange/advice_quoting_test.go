package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

// ownWords lists the expressions that may stand unquoted in a command, because no user chooses
// their text.
var ownWords = []string{
	"hosts[0].ConfigFile()", "asked.ConfigFile()", "install.ConfigDir", "remoteCommand",
	"owner.User{…}", "packageUser", "remote.IDs(silent)", "playCurrency", "unused", "UnfundedName",
}

var (
	formatVerb = regexp.MustCompile(`%[-+# 0-9.*]*(?:\[(\d+)\])?([a-zA-Z%])`)
	// unquoted matches a value that did not come from package shell, as valueOf marks it.
	unquoted    = regexp.MustCompile(`«[^»]*»`)
	application = regexp.MustCompile(`^replicate \S+(?: drill \S+)?`)
)

// suggestions returns a pattern for a command, or for advice to give a flag, with its arguments.
func suggestions(root *cobra.Command) *regexp.Regexp {
	names := []string{
		`replicate \S+(?: admin)?(?: member)? [a-z]+`, `(?:add|give|use|again with|it with) --[a-z-]+`,
		"chmod", "chown", "chgrp", "install -d", "mkdir", "mv", "rm", "scp", "ssh", "sudo", "systemctl", "curl",
	}
	for todo := root.Commands(); len(todo) > 0; todo = slices.Concat(todo[1:], todo[0].Commands()) {
		if c := todo[0]; !c.HasSubCommands() {
			names = append(names, c.CommandPath())
		} else {
			names = append(names, c.CommandPath()+" --?[a-z-]+")
		}
	}
	const argument = `«[^»]*»|--?[a-z][a-z-]*(?: [a-z][\w./-]*)?|[A-Z0-9][\w.]*`
	return regexp.MustCompile(`\b(?:` + strings.Join(names, "|") + `)(?:[ =]'?(?:` + argument + `)'?)*`)
}

// messageOf returns the text that a sum of strings or a formatting call makes.
func messageOf(node ast.Node) string {
	switch n := node.(type) {
	case *ast.BasicLit:
		text, _ := strconv.Unquote(n.Value)
		return text
	case *ast.BinaryExpr:
		if n.Op == token.ADD {
			return valueOf(n.X) + valueOf(n.Y)
		}
	case *ast.CallExpr:
		for i, arg := range n.Args {
			if _, isCall := arg.(*ast.CallExpr); !isCall && formatVerb.MatchString(messageOf(arg)) {
				return formatted(messageOf(arg), n.Args[i+1:])
			}
		}
	}
	return ""
}

func formatted(format string, args []ast.Expr) string {
	next := 0
	return formatVerb.ReplaceAllStringFunc(format, func(verb string) string {
		parts := formatVerb.FindStringSubmatch(verb)
		if parts[2] == "%" {
			return "%"
		}
		if index, err := strconv.Atoi(parts[1]); err == nil {
			next = index - 1
		}
		next += 1 + strings.Count(verb, "*")
		if next > len(args) || !strings.Contains("sqv", parts[2]) {
			return "0"
		}
		return valueOf(args[next-1])
	})
}

func valueOf(e ast.Expr) string {
	source := types.ExprString(e)
	switch text := messageOf(e); {
	case strings.HasPrefix(source, "shell.") || slices.Contains(ownWords, source):
		return "WORD"
	case text != "":
		return text
	}
	return "«" + source + "»"
}

// unquotedValues returns the values that a file puts into commands without package shell.
func unquotedValues(file ast.Node, suggestion *regexp.Regexp) (found []string) {
	for node := range ast.Preorder(file) {
		for _, command := range suggestion.FindAllString(messageOf(node), -1) {
			// The word after replicate is the name of one of our applications.
			values := application.ReplaceAllString(command, "")
			if unquoted.MatchString(values) && !slices.Contains(found, command) {
				found = append(found, command)
			}
		}
	}
	return found
}

// An operator pastes a suggested command into a shell, often as root. So each name, id or path in
// it must be one word for the shell.
func TestSuggestedCommandsQuoteTheirValues(t *testing.T) {
	suggestion := suggestions(rootCommand())
	for source, want := range map[string]int{
		`warn("%s has no deposit; run exchange admin participant "+"change %[1]s --yes", name)`: 1,
		`warn("%d: run exchange admin session change '%s'", n, name)`:                           1,
		`"chmod 600 " + path`:                                      1,
		`fmt.Errorf("%w; add --id %q", err, id)`:                   1,
		`warn("%s: exchange demo --dir %s", dir, shell.Word(dir))`: 0,
	} {
		e, err := parser.ParseExpr(source)
		if err != nil || len(unquotedValues(e, suggestion)) != want {
			t.Errorf("%s: found %q, want %d; %v", source, unquotedValues(e, suggestion), want, err)
		}
	}
	for _, dir := range []string{"..", "../../internal"} {
		err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
			if err != nil {
				return err
			}
			for _, command := range unquotedValues(file, suggestion) {
				t.Errorf("%s suggests %s; use shell.Word or shell.Arguments, or add the value to ownWords", path, command)
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}
