// Package shell writes the words of a command that a person will paste into a shell.
package shell

import (
	"path/filepath"
	"regexp"
	"strings"
)

var plain = regexp.MustCompile(`^[\w@%+=:,./-]+$`)

// Word returns a text that a POSIX shell reads as the one given word.
func Word(word string) string {
	if plain.MatchString(word) {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}

// Path is Word for a path, which it makes independent of the working directory.
func Path(path string) string {
	if whole, err := filepath.Abs(path); err == nil {
		path = whole
	}
	return Word(path)
}
