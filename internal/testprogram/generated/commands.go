package generated

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// unfinishedHelp matches a flag's help that is empty, that ends in the middle of a sentence, or
// that points to a neighbouring flag. The flags are printed in alphabetical order, so their
// neighbours are not those of the source.
var unfinishedHelp = regexp.MustCompile(`^$|(\b(or|and|but|the|an?)|[,;:(])\s*$|flags? (above|below)|with its key`)

// CheckFlagHelp fails the test if the help of a flag cannot be read by itself.
func CheckFlagHelp(t *testing.T, root *cobra.Command) {
	for _, c := range Commands(root) {
		c.Flags().VisitAll(func(f *pflag.Flag) {
			if unfinishedHelp.MatchString(f.Usage) {
				t.Errorf("%s --%s: the help is incomplete: %q", c.CommandPath(), f.Name, f.Usage)
			}
		})
	}
}

// Commands lists the commands below c that --help shows. It leaves out the commands that only
// group others.
func Commands(c *cobra.Command) (all []*cobra.Command) {
	for _, below := range c.Commands() {
		if !below.IsAvailableCommand() {
			continue
		}
		if !below.HasSubCommands() || below.HasAvailableFlags() {
			all = append(all, below)
		}
		all = append(all, Commands(below)...)
	}
	return all
}

// FlagTableHead begins the table for the rows of FlagRow.
const FlagTableHead = "\n| flag | meaning |\n|---|---|\n"

// FlagRow returns a flag's row in a Markdown table.
func FlagRow(f *pflag.Flag) string {
	kind, help := pflag.UnquoteUsage(f)
	name := strings.TrimSpace("--" + f.Name + " " + kind)
	if f.Shorthand != "" {
		name = "-" + f.Shorthand + ", " + name
	}
	if !slices.Contains([]string{"", "0", "0s", "false", "[]"}, f.DefValue) {
		help += " (default: " + f.DefValue + ")"
	}
	help = strings.NewReplacer("|", `\|`, "<", `\<`, "*", `\*`, "\n", " ").Replace(help)
	return fmt.Sprintf("| `%s` | %s |\n", name, help)
}
