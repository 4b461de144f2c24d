package main

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestFlagsWithoutEffectAreRefused(t *testing.T) {
	t.Parallel()
	none := t.TempDir() + "/none"
	for line, says := range map[string]string{
		"replay NONE -c NONE":                      "--config has no effect without --journal",
		"replay NONE --replicas 5":                 "--replicas has no effect without --cluster",
		"replay --journal NONE --feed-to NONE":     "--feed-to has no effect with --journal",
		"replay NONE --force":                      "--force has no effect without --feed-to or --lines-to or --books-to",
		"watch ABC --dir NONE --interface lo":      "--interface has no effect without --lines",
		"watch ABC --dir NONE --feed 127.0.0.1:1":  "have no effect with --feed",
		"client --dir NONE --ouch demo --sender A": "--sender has no effect with --ouch",
		"admin halt -c NONE --tls-name x":          "--tls-name has no effect without --http",
		"status --http 127.0.0.1:1 --tls":          "the flags of TLS have no effect",
		"status --dir NONE --password-file NONE":   "--password-file has no effect without --operator",
		"bridge nats -c NONE --password-file NONE": "--password-file has no effect without --operator",
		"simulate --seed 1 --parallel 2":           "--parallel has no effect with --seed",
		"journal ls --config=":                     "--config is empty",
	} {
		refused(t, exitCannotRun, strings.Fields(strings.ReplaceAll(line, "NONE", none)), says)
	}
}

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
	help, _, _ := run(t, "", "--help")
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
