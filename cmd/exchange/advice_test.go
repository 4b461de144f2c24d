package main

import (
	"go/scanner"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

// literalsOf returns the string literals of a Go file, with sums joined, one on each line.
func literalsOf(source []byte) string {
	var s scanner.Scanner
	s.Init(token.NewFileSet().AddFile("", -1, len(source)), source, nil, 0)
	var all strings.Builder
	for joins := false; ; {
		_, kind, literal := s.Scan()
		switch {
		case kind == token.EOF:
			return all.String()
		case kind == token.STRING:
			text, _ := strconv.Unquote(literal)
			all.WriteString(text)
			joins = true
		case kind != token.ADD && joins:
			all.WriteByte('\n')
			joins = false
		}
	}
}

// commandInText matches a command with its names, its flags, and its arguments in capitals.
var commandInText = regexp.MustCompile(`\bexchange((?: [a-z][a-z-]*){1,3})((?: --[a-z-]+| -[a-z]| [A-Z%][^\s,;.]*)*)`)

// unknownFlags returns the flags of the commands in a text that these commands do not have. It
// passes each command to found.
func unknownFlags(root *cobra.Command, text string, found func(string)) (unknown []string) {
	for _, m := range commandInText.FindAllStringSubmatch(text, -1) {
		c, prose, err := root.Find(strings.Fields(m[1]))
		if err != nil || c == root || c.HasSubCommands() && !c.HasLocalFlags() {
			continue
		}
		if len(prose) > 0 {
			m[2] = ""
		}
		found(c.CommandPath() + m[2])
		for word := range strings.FieldsSeq(m[2]) {
			if name, is := strings.CutPrefix(word, "--"); is && name != "help" && c.Flag(name) == nil {
				unknown = append(unknown, c.CommandPath()+" "+word)
			}
		}
	}
	return unknown
}

// Each command in a message has the flags that the message gives it, and the library's messages
// name no command of the exchange. With -v, the test lists the commands.
func TestSuggestedCommands(t *testing.T) {
	root := rootCommand()
	if len(unknownFlags(root, "run exchange admin halt ABC --now", func(string) {})) != 1 {
		t.Fatal("a wrong flag is not found")
	}
	for _, dir := range []string{".", "../../internal", "../../consensus"} {
		err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			source, err := os.ReadFile(path)
			unknown := unknownFlags(root, literalsOf(source), func(command string) {
				if dir == "../../consensus" {
					t.Errorf("%s names %s, which other programs lack", path, command)
				} else if testing.Verbose() {
					t.Logf("%s: %s", path, command)
				}
			})
			if len(unknown) > 0 {
				t.Errorf("%s suggests %q", path, unknown)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}
