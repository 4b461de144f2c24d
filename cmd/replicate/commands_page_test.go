package main

import (
	"flag"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"exchange/internal/testprogram/generated"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

var _ = flag.Bool("rewrite", false, "write the generated page anew")

const commandsIntroduction = "# Commands and flags of `replicate`\n\n" +
	"`replicate APPLICATION COMMAND --help` also has a description and examples. The\n" +
	"[exit statuses](../commands.md#exit-status-and-output) are those of the program `exchange`.\n\n" +
	"| APPLICATION | purpose |\n|---|---|\n"

// The page describes a command once if it is the same for all applications.
func TestGeneratedReplicateCommandsPage(t *testing.T) {
	page := commandsIntroduction
	for _, a := range applications {
		page += fmt.Sprintf("| `%s` | %s |\n", a.name, a.short)
	}
	all := listedCommands(rootCommand())
	count := map[string]int{}
	for _, c := range all {
		if c.Short == "" {
			t.Errorf("%s has no help", c.CommandPath())
		}
		count[describeForAnyApplication(c)]++
	}
	special := ""
	for _, c := range all {
		general := describeForAnyApplication(c)
		if count[general] < len(applications) {
			special += describeCommand(c)
		} else if !strings.Contains(page, general) {
			page += general
		}
	}
	generated.Check(t, "replicate-commands.md", page+special)
}

func describeCommand(c *cobra.Command) string {
	text := fmt.Sprintf("\n## `%s %s`\n%s.\n%s", c.Parent().CommandPath(), c.Use, c.Short, flagTableHead)
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			text += flagRow(f)
		}
	})
	return strings.TrimSuffix(text, flagTableHead)
}

// describeForAnyApplication describes a command with a placeholder for its application's name.
func describeForAnyApplication(c *cobra.Command) string {
	name := strings.Fields(c.CommandPath())[1]
	return strings.ReplaceAll(describeCommand(c), name, "APPLICATION")
}

// unfinishedHelp matches a flag's help that is empty, that ends in the middle of a sentence, or
// that points to a neighbouring flag. The flags are printed in alphabetical order, so their
// neighbours are not those of the source.
var unfinishedHelp = regexp.MustCompile(`^$|(\b(or|and|but|the|an?)|[,;:(])\s*$|flags? (above|below)|with its key`)

func TestTheHelpOfEachFlagIsComplete(t *testing.T) {
	for _, c := range listedCommands(rootCommand()) {
		c.Flags().VisitAll(func(f *pflag.Flag) {
			if unfinishedHelp.MatchString(f.Usage) {
				t.Errorf("%s --%s: the help is incomplete: %q", c.CommandPath(), f.Name, f.Usage)
			}
		})
	}
}

// listedCommands lists the commands below c that --help shows. It leaves out the commands that only
// group others.
func listedCommands(c *cobra.Command) (all []*cobra.Command) {
	for _, below := range c.Commands() {
		if !below.IsAvailableCommand() {
			continue
		}
		if !below.HasSubCommands() || below.HasAvailableFlags() {
			all = append(all, below)
		}
		all = append(all, listedCommands(below)...)
	}
	return all
}

const flagTableHead = "\n| flag | meaning |\n|---|---|\n"

// flagRow returns a flag's row in a Markdown table.
func flagRow(f *pflag.Flag) string {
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
