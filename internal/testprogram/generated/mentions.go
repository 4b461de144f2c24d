package generated

import (
	"fmt"
	"regexp"
	"strings"
	"unicode"

	"github.com/spf13/cobra"
)

var inlineCode = regexp.MustCompile("`([^`]+)`")

// Code gives the code in a Markdown text: the lines of its blocks, and what stands between
// backquotes elsewhere.
func Code(markdown string) (code []string) {
	for i, part := range strings.Split(markdown, "```") {
		if i%2 == 1 {
			code = append(code, strings.Split(part, "\n")...)
			continue
		}
		for _, m := range inlineCode.FindAllStringSubmatch(part, -1) {
			code = append(code, strings.Join(strings.Fields(m[1]), " "))
		}
	}
	return code
}

// Unknown lists the commands and flags that a Markdown text names and the program does not have.
// The second result is how many command lines it has read.
func Unknown(root *cobra.Command, markdown string) (unknown []string, read int) {
	line := regexp.MustCompile(`(?:^|[ /])` + root.Name() + ` ([^|>;&]+)`)
	for _, code := range Code(markdown) {
		code, _, _ = strings.Cut(code, " #")
		for _, m := range line.FindAllStringSubmatch(code, -1) {
			words, _, _ := strings.Cut(m[1], "   ") // what follows is a remark
			read++
			if fault := unknownIn(root, strings.Fields(words)); fault != "" {
				unknown = append(unknown, fmt.Sprintf("%s: %s", strings.TrimSpace(code), fault))
			}
		}
	}
	return unknown, read
}

// unknownIn follows a command line as far as it names commands and flags.
func unknownIn(c *cobra.Command, words []string) string {
	for i := 0; i < len(words); i++ {
		word, _, valued := strings.Cut(words[i], "=")
		if name, isFlag := strings.CutPrefix(word, "-"); isFlag {
			flag := c.Flags().ShorthandLookup(name[:min(len(name), 1)])
			if long, isLong := strings.CutPrefix(name, "-"); isLong {
				flag = c.Flag(long)
			}
			if flag == nil && word != "--help" {
				return fmt.Sprintf("%s has no flag %s", c.CommandPath(), word)
			}
			if flag != nil && flag.NoOptDefVal == "" && !valued {
				i++ // its value
			}
			continue
		}
		if !c.HasSubCommands() {
			continue // an argument
		}
		below := child(c, word)
		if below == nil && word != "" && unicode.IsLower([]rune(word)[0]) {
			return fmt.Sprintf("%s has no command %s", c.CommandPath(), word)
		}
		if below == nil {
			return "" // a word that stands for any, like COMMAND
		}
		c = below
	}
	return ""
}

func child(c *cobra.Command, name string) *cobra.Command {
	for _, below := range c.Commands() {
		if below.Name() == name {
			return below
		}
	}
	return nil
}
