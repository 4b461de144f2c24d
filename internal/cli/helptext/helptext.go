// Package helptext fits the help of a program's commands into the terminal.
package helptext

import (
	"io"
	"strings"
	"unicode/utf8"

	"exchange/internal/cli/shell"

	"github.com/spf13/cobra"
	"golang.org/x/term"
)

// widest is how wide help gets on a terminal that is wider: longer lines are hard to read.
const widest = 100

// Fit makes the help of a command, and of all below it, as wide as its terminal. Lines with more
// than one blank between words, and those below them up to a blank line, stay as they are written:
// tables and examples.
func Fit(root *cobra.Command) {
	width := func() int { return columns(root.OutOrStdout()) }
	cobra.AddTemplateFunc("columns", width)
	cobra.AddTemplateFunc("wrapped", func(text string) string { return Wrap(text, width()) })
	cobra.AddTemplateFunc("behind", func(padding int, text string) string {
		before := padding + len("   ")
		return strings.ReplaceAll(Wrap(text, width()-before), "\n", "\n"+strings.Repeat(" ", before))
	})
	root.SetHelpTemplate(strings.Replace(root.HelpTemplate(), "{{. | trimTrailingWhitespaces}}", "{{wrapped .}}", 1))
	root.SetUsageTemplate(strings.NewReplacer(
		".FlagUsages ", ".FlagUsagesWrapped columns ",
		"{{.Short}}", "{{behind .NamePadding .Short}}",
	).Replace(root.UsageTemplate()))
}

// columns is the width of what goes to a terminal, and 80 for everything else.
func columns(out io.Writer) int {
	if f, ok := out.(interface{ Fd() uintptr }); ok {
		if n, _, err := term.GetSize(int(f.Fd())); err == nil && n > 0 {
			return min(n, widest)
		}
	}
	return 80
}

// Fold breaks each line that is too long, and leaves the others. It keeps the quoted words of
// suggested commands whole, because a line break would become part of the word.
func Fold(text string, columns int) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		if utf8.RuneCountInString(line) <= columns {
			continue
		}
		words := strings.TrimLeft(line, " ")
		indent := line[:len(line)-len(words)]
		words = Wrap(strings.Join(strings.Fields(fixQuotedBlanks(words)), " "), columns-len(indent))
		lines[i] = indent + strings.NewReplacer("\n", "\n"+indent, string(fixedBlank), " ").Replace(words)
	}
	return strings.Join(lines, "\n")
}

// fixedBlank stands for a blank at which a line must not break.
const fixedBlank = '\x00'

func fixQuotedBlanks(line string) string {
	fixed, masked := []byte(line), shell.Mask(line)
	for i := range fixed {
		if fixed[i] == ' ' && masked[i] != ' ' {
			fixed[i] = fixedBlank
		}
	}
	return string(fixed)
}

// Wrap breaks the lines of each paragraph anew.
func Wrap(text string, columns int) string {
	var out []string
	for _, paragraph := range strings.Split(strings.TrimSpace(text), "\n\n") {
		lines := strings.Split(paragraph, "\n")
		plain := 0
		for plain < len(lines) && !strings.HasPrefix(lines[plain], " ") && !strings.Contains(lines[plain], "  ") {
			plain++
		}
		var b strings.Builder
		at := 0
		for _, word := range strings.Fields(strings.Join(lines[:plain], " ")) {
			size := utf8.RuneCountInString(word)
			switch {
			case at == 0:
			case at+1+size > columns:
				b.WriteByte('\n')
				at = 0
			default:
				b.WriteByte(' ')
				at++
			}
			b.WriteString(word)
			at += size
		}
		for _, line := range lines[plain:] {
			if b.Len() > 0 {
				b.WriteByte('\n')
			}
			b.WriteString(line)
		}
		out = append(out, b.String())
	}
	return strings.Join(out, "\n\n")
}
