// Package shell writes the words of a command that a person will paste into a shell.
package shell

import (
	"path/filepath"
	"regexp"
	"slices"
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

// Arguments returns the words that end a command. If one of them begins with a dash, "--" precedes
// them, so that the command does not read it as a flag. No flag may follow them.
func Arguments(words ...string) string {
	var quoted []string
	if slices.ContainsFunc(words, func(word string) bool { return strings.HasPrefix(word, "-") }) {
		quoted = append(quoted, "--")
	}
	for _, word := range words {
		quoted = append(quoted, Word(word))
	}
	return strings.Join(quoted, " ")
}

// quotedWord matches the result of Word after a blank, also inside a JSON string, and a word that
// Arguments has put after "--".
var quotedWord = regexp.MustCompile(`\s(?:--\s)?'[^'\n]*'(?:\\+''[^'\n]*')*|\s--\s-\S*`)

// Mask returns a text of the same length, in which each byte of the quoted words is an x. Code that
// edits messages searches that text, so that it never changes a user's word.
func Mask(text string) string {
	return quotedWord.ReplaceAllStringFunc(text, func(word string) string {
		return word[:1] + strings.Repeat("x", len(word)-1)
	})
}

// Path is Word for a path, which it makes independent of the working directory.
func Path(path string) string {
	if whole, err := filepath.Abs(path); err == nil {
		path = whole
	}
	return Word(path)
}
