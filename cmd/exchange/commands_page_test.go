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
	"says how a command finds its cluster, and lists the exit statuses. Flags that many commands have are\n" +
	"explained once, in [sets](#shared-flags) at the end.\n\n"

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
	all := generated.Commands(root)
	for _, c := range root.Commands() {
		if c.IsAvailableCommand() {
			fmt.Fprintf(&page, "| [`%s`](#%[1]s) | %s |\n", c.Name(), c.Short)
		}
	}
	shared := sharedFlagSets(all)
	section := ""
	for _, c := range all {
		if c.Short == "" {
			t.Errorf("%s has no help", c.CommandPath())
		}
		words := strings.Fields(c.CommandPath())[1:]
		if words[0] != section {
			section = words[0]
			fmt.Fprintf(&page, "\n## %s\n", section)
		}
		if len(words) > 1 {
			fmt.Fprintf(&page, "\n### %s\n", strings.Join(words, " "))
		}
		describeCommand(&page, c, shared)
	}
	page.WriteString("\n## Shared flags\n")
	for i, set := range shared {
		fmt.Fprintf(&page, "\n### Set %d\n%s%s", i+1, generated.FlagTableHead, strings.Join(set.rows, ""))
	}
	generated.Check(t, "commands.md", page.String())
}

// describeCommand writes a command's purpose, links to its shared flags, and its other flags.
func describeCommand(page *strings.Builder, c *cobra.Command, shared []*flagSet) {
	fmt.Fprintf(page, "`%s %s`: %s.\n", c.Parent().CommandPath(), c.Use, c.Short)
	var links, explained []string
	for i, set := range shared {
		if slices.Contains(set.commands, c) {
			links = append(links, fmt.Sprintf("[%s](#set-%d)", set.title(), i+1))
			explained = append(explained, set.rows...)
		}
	}
	if len(links) > 0 {
		fmt.Fprintf(page, "Shared flags: %s.\n", strings.Join(links, ", "))
	}
	own := ""
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden && !slices.Contains(explained, generated.FlagRow(f)) {
			own += generated.FlagRow(f)
		}
	})
	if own != "" {
		page.WriteString(generated.FlagTableHead + own)
	}
}

// flagSet has flags that belong to exactly the same commands, with the same help in each.
type flagSet struct {
	commands    []*cobra.Command
	names, rows []string
}

func (s *flagSet) title() string {
	if len(s.names) > 3 {
		return fmt.Sprintf("%s and %d more", s.names[0], len(s.names)-1)
	}
	return strings.Join(s.names, ", ")
}

// sharedFlagSets returns the sets that would repeat many rows if each command listed them.
func sharedFlagSets(all []*cobra.Command) (sets []*flagSet) {
	var distinct []*pflag.Flag
	commandsOf := map[string][]*cobra.Command{}
	for _, c := range all {
		c.Flags().VisitAll(func(f *pflag.Flag) {
			row := generated.FlagRow(f)
			if commandsOf[row] == nil && !f.Hidden {
				distinct = append(distinct, f)
			}
			commandsOf[row] = append(commandsOf[row], c)
		})
	}
	for _, f := range distinct {
		row := generated.FlagRow(f)
		i := slices.IndexFunc(sets, func(s *flagSet) bool { return slices.Equal(s.commands, commandsOf[row]) })
		if i < 0 {
			i = len(sets)
			sets = append(sets, &flagSet{commands: commandsOf[row]})
		}
		sets[i].names = append(sets[i].names, "`--"+f.Name+"`")
		sets[i].rows = append(sets[i].rows, row)
	}
	const maxRepeatedRows = 6
	return slices.DeleteFunc(sets, func(s *flagSet) bool {
		return (len(s.commands)-1)*len(s.rows) <= maxRepeatedRows
	})
}

func TestTheHelpOfEachFlagIsComplete(t *testing.T) { generated.CheckFlagHelp(t, rootCommand()) }
