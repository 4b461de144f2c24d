package main

import (
	"flag"
	"fmt"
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
	all := generated.Commands(rootCommand())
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
	text := fmt.Sprintf("\n## `%s %s`\n%s.\n%s", c.Parent().CommandPath(), c.Use, c.Short, generated.FlagTableHead)
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			text += generated.FlagRow(f)
		}
	})
	return strings.TrimSuffix(text, generated.FlagTableHead)
}

// describeForAnyApplication describes a command with a placeholder for its application's name.
func describeForAnyApplication(c *cobra.Command) string {
	name := strings.Fields(c.CommandPath())[1]
	return strings.ReplaceAll(describeCommand(c), name, "APPLICATION")
}

func TestTheHelpOfEachFlagIsComplete(t *testing.T) { generated.CheckFlagHelp(t, rootCommand()) }
