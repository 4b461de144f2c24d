package main

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"

	"exchange/internal/testprogram/generated"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

var _ = flag.Bool("rewrite", false, "write the generated page anew")

const commandsIntroduction = "# Commands and flags of `exchange`\n\n" +
	"`exchange COMMAND --help` also has a description and examples. [Using the commands](../commands.md)\n" +
	"says how a command finds its cluster, and lists the exit statuses. Each command has a table of its\n" +
	"flags. If most commands of a group have the same flags, these are at the start of its section.\n\n"

func TestGeneratedCommandsPage(t *testing.T) {
	root := rootCommand()
	simulate, _, err := root.Find([]string{"simulate"})
	if err != nil {
		t.Fatal(err)
	}
	// The page must not depend on the machine.
	simulate.Flag("parallel").DefValue = "the number of processors"

	var page strings.Builder
	page.WriteString(commandsIntroduction + "| command | purpose |\n|---|---|\n")
	for _, c := range root.Commands() {
		if c.IsAvailableCommand() {
			fmt.Fprintf(&page, "| [`%s`](#%[1]s) | %s |\n", c.Name(), c.Short)
		}
	}
	all := generated.Commands(root)
	var section string
	var common []*pflag.Flag
	for _, c := range all {
		if c.Short == "" {
			t.Errorf("%s has no help", c.CommandPath())
		}
		if sectionOf(c) != section {
			section = sectionOf(c)
			common = commonFlags(all, section)
			fmt.Fprintf(&page, "\n## %s\n", section)
			if len(common) > 0 {
				fmt.Fprintf(&page, "The common flags of `%s`:\n%s", section, flagTable(common))
			}
		}
		if c.Parent() != root {
			fmt.Fprintf(&page, "\n### %s\n", strings.TrimPrefix(c.CommandPath(), "exchange "))
		}
		describeCommand(&page, c, common)
	}
	generated.Check(t, "commands.md", page.String())
}

// describeCommand writes a command's purpose and flags. If the command has most of its section's
// common flags, a link takes their place.
func describeCommand(page *strings.Builder, c *cobra.Command, common []*pflag.Flag) {
	fmt.Fprintf(page, "`%s %s`: %s.\n", c.Parent().CommandPath(), c.Use, c.Short)
	own := visibleFlags(c)
	var lacks []string
	for _, f := range common {
		if found := c.Flags().Lookup(f.Name); found == nil || found.Hidden {
			lacks = append(lacks, "`--"+f.Name+"`")
		}
	}
	if 4*len(lacks) < len(common) {
		fmt.Fprintf(page, "It has the [common flags of `%s`](#%[1]s)", sectionOf(c))
		if len(lacks) > 0 {
			page.WriteString(", except " + strings.Join(lacks, ", "))
		}
		page.WriteString(".\n")
		own = slices.DeleteFunc(own, func(f *pflag.Flag) bool { return hasFlagRow(common, f) })
	}
	page.WriteString(flagTable(own))
}

// commonFlags returns the flags that most commands of a section have, with the same help. It
// returns none if the commands or these flags are so few that each command can list them.
func commonFlags(all []*cobra.Command, section string) (common []*pflag.Flag) {
	group := slices.DeleteFunc(slices.Clone(all), func(c *cobra.Command) bool { return sectionOf(c) != section })
	uses := map[string]int{}
	for _, c := range group {
		for _, f := range visibleFlags(c) {
			row := generated.FlagRow(f)
			uses[row]++
			if uses[row] == len(group)/2+1 {
				common = append(common, f)
			}
		}
	}
	const few = 5
	if len(group) <= few || len(common) <= few {
		return nil
	}
	slices.SortFunc(common, func(a, b *pflag.Flag) int { return strings.Compare(a.Name, b.Name) })
	return common
}

// sectionOf returns the first word after the program's name.
func sectionOf(c *cobra.Command) string { return strings.Fields(c.CommandPath())[1] }

func visibleFlags(c *cobra.Command) (flags []*pflag.Flag) {
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			flags = append(flags, f)
		}
	})
	return flags
}

func hasFlagRow(flags []*pflag.Flag, f *pflag.Flag) bool {
	row := generated.FlagRow(f)
	return slices.ContainsFunc(flags, func(other *pflag.Flag) bool { return generated.FlagRow(other) == row })
}

func flagTable(flags []*pflag.Flag) string {
	if len(flags) == 0 {
		return ""
	}
	table := generated.FlagTableHead
	for _, f := range flags {
		table += generated.FlagRow(f)
	}
	return table
}

func TestTheHelpOfEachFlagIsComplete(t *testing.T) { generated.CheckFlagHelp(t, rootCommand()) }
