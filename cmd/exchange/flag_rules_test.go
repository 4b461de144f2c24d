package main

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

// A rule with a mistyped name would never apply.
func TestFlagRulesNameFlagsThatExist(t *testing.T) {
	var has func(c *cobra.Command, flag string) bool
	has = func(c *cobra.Command, flag string) bool {
		found := c.Flags().Lookup(flag) != nil
		for _, below := range c.Commands() {
			found = found || has(below, flag)
		}
		return found
	}
	root := rootCommand()
	for _, rule := range flagRules {
		c, _, err := root.Find(strings.Fields(rule.Command))
		for flag := range strings.FieldsSeq(rule.Flags + " " + rule.Needs + " " + rule.Excludes) {
			if err != nil || !has(c, flag) {
				t.Errorf("%q has no --%s: %v", rule.Command, flag, err)
			}
		}
	}
}

// A command that is named first is made alone, and has the same help as among all others.
func TestACommandIsTheSameAlone(t *testing.T) {
	for _, c := range rootCommand().Commands() {
		if c.Hidden {
			continue
		}
		root := rootFor([]string{c.Name()})
		alone, _, err := root.Find([]string{c.Name()})
		if err != nil || alone.UsageString() != c.UsageString() || len(root.Commands()) > 2 {
			t.Errorf("%s is one of %d commands, or has another help: %v", c.Name(), len(root.Commands()), err)
		}
	}
}

func TestTheHelpGroupsCommandsByTask(t *testing.T) {
	var printed strings.Builder
	args := []string{"--help"}
	root := rootFor(args)
	root.SetArgs(args)
	root.SetOut(&printed)
	if err := root.Execute(); err != nil {
		t.Fatal(err)
	}
	help := printed.String()
	for _, group := range commandGroups {
		_, section, _ := strings.Cut(help, "\n"+group.title)
		section, _, _ = strings.Cut(section, "\n\n")
		for name := range group.commands {
			if !strings.Contains(section, "\n  "+name+" ") {
				t.Errorf("%s is not listed under %q", name, group.title)
			}
		}
	}
	if strings.Contains(help, "Additional Commands") {
		t.Errorf("a command has no group:\n%s", help)
	}
}
