package usage

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// FlagRule says when some flags have an effect. Its lists have names with blanks between them.
type FlagRule struct {
	// Command is the path below the program's name. The rule also holds for the commands below
	// that one, as far as they have one of the Flags.
	Command string
	// Each of the Flags needs one of Needs, if there are any, and none of Excludes.
	Flags, Needs, Excludes string
}

// places are the flags that say where a command works. If they are empty, as with an empty variable
// in a script, it must not work at the default place.
var places = []string{"config", "dir", "http", "journal"}

// RefuseIdleFlags makes a program's commands refuse a flag that would have no effect.
func RefuseIdleFlags(c *cobra.Command, rules []FlagRule) {
	for _, below := range c.Commands() {
		RefuseIdleFlags(below, rules)
	}
	run := c.RunE
	if run == nil {
		return
	}
	c.RunE = func(c *cobra.Command, args []string) error {
		for _, name := range places {
			if f := c.Flags().Lookup(name); f != nil && f.Changed && f.Value.String() == "" {
				return fmt.Errorf("--%s is empty; give it a value, or leave it out", name)
			}
		}
		for _, rule := range rules {
			if err := rule.check(c); err != nil {
				return err
			}
		}
		return run(c, args)
	}
}

func (r *FlagRule) check(c *cobra.Command) error {
	_, path, _ := strings.Cut(c.CommandPath()+" ", " ")
	flags := given(c, r.Flags)
	if len(flags) == 0 || r.Command != "" && !strings.HasPrefix(path, r.Command+" ") {
		return nil
	}
	if others := given(c, r.Excludes); len(others) > 0 {
		return fmt.Errorf("%s--%s has no effect with --%s; leave one of them out", prefix(c), flags[0], others[0])
	}
	needs := slices.DeleteFunc(strings.Fields(r.Needs), func(name string) bool { return c.Flags().Lookup(name) == nil })
	if len(needs) > 0 && len(given(c, r.Needs)) == 0 {
		return fmt.Errorf("%s--%s has no effect without --%s; add that, or leave it out", prefix(c), flags[0],
			strings.Join(needs, " or --"))
	}
	return nil
}

// given returns those of some flags that were typed, except switches that were turned off.
func given(c *cobra.Command, names string) []string {
	return slices.DeleteFunc(strings.Fields(names), func(name string) bool {
		f := c.Flags().Lookup(name)
		return f == nil || !f.Changed || f.Value.Type() == "bool" && f.Value.String() == "false"
	})
}
