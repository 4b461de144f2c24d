// Package usage makes a program's commands refuse what they do not know, with the word that was
// probably meant: commands, flags and arguments, at each level. By itself cobra shows a group's
// help in place of an error, and its exit status is 0 then.
//
//	root.AddCommand(…)
//	usage.Explain(root)
//	err := usage.Execute(root)
package usage

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"exchange/internal/cli/spelling"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// Explain prepares a program's command and all below it.
func Explain(root *cobra.Command) {
	root.SetHelpCommand(helpCommand(root))
	root.SetFlagErrorFunc(explainFlag)
	explainCommand(root)
}

// Execute runs the command that was typed. Help about a command that there is not is an error too.
func Execute(root *cobra.Command) error {
	var mistyped error
	show := root.HelpFunc()
	root.SetHelpFunc(func(c *cobra.Command, args []string) {
		if words := c.Flags().Args(); c.HasSubCommands() && len(words) > 0 {
			mistyped = unknownCommand(c, words[0])
			return
		}
		show(c, args)
	})
	if err := root.Execute(); err != nil {
		return explainGroup(err)
	}
	return mistyped
}

func explainCommand(c *cobra.Command) {
	for _, below := range c.Commands() {
		explainCommand(below)
	}
	if c.HasSubCommands() && !c.Runnable() {
		c.Args, c.RunE = cobra.ArbitraryArgs, chooseCommand
		return
	}
	accepts := c.Args
	c.Args = func(c *cobra.Command, args []string) error {
		if accepts != nil && accepts(c, args) != nil {
			return wrongArguments(c, args)
		}
		return negativeTime(c)
	}
}

// negativeTime refuses a duration below zero, which no command has a use for.
func negativeTime(c *cobra.Command) (err error) {
	c.Flags().Visit(func(f *pflag.Flag) {
		if f.Value.Type() == "duration" && strings.HasPrefix(f.Value.String(), "-") {
			err = fmt.Errorf("%s--%s %s: a time cannot be negative", prefix(c), f.Name, f.Value)
		}
	})
	return err
}

// prefix begins a message about a command; the program's own name stands before it already.
func prefix(c *cobra.Command) string {
	if !c.HasParent() {
		return ""
	}
	return strings.TrimPrefix(c.CommandPath(), c.Root().Name()+" ") + ": "
}

// chooseCommand is what a group of commands does by itself: nothing, but say which there are.
func chooseCommand(c *cobra.Command, args []string) error {
	if len(args) > 0 {
		return unknownCommand(c, args[0])
	}
	if !c.HasParent() {
		return c.Help()
	}
	c.SetOut(c.ErrOrStderr())
	if err := c.Help(); err != nil {
		return err
	}
	return fmt.Errorf("%sa command is missing; choose one of: %s", prefix(c), strings.Join(commandNames(c), ", "))
}

func unknownCommand(c *cobra.Command, typed string) error {
	if meant := commandsSuggestedFor(c, typed); len(meant) > 0 {
		return fmt.Errorf("unknown command %q; did you mean `%s`?", typed, strings.Join(meant, "` or `"))
	}
	names := commandNames(c)
	if word := spelling.Nearest(typed, names); word != "" {
		return fmt.Errorf("unknown command %q; did you mean `%s %s`?", typed, c.CommandPath(), word)
	}
	return fmt.Errorf("unknown command %q; `%s` has: %s", typed, c.CommandPath(), strings.Join(names, ", "))
}

// commandsSuggestedFor lists the commands at any depth below c that have the word in SuggestFor.
// Other programs use that word for the same task, so these are a better guess than the spelling.
func commandsSuggestedFor(c *cobra.Command, word string) (paths []string) {
	for _, below := range c.Commands() {
		if slices.Contains(below.SuggestFor, word) {
			paths = append(paths, below.CommandPath())
		}
		paths = append(paths, commandsSuggestedFor(below, word)...)
	}
	return paths
}

// commandNames lists what a person may type behind the command.
func commandNames(c *cobra.Command) (names []string) {
	for _, below := range c.Commands() {
		if below.IsAvailableCommand() {
			names = append(names, below.Name())
		}
	}
	return names
}

// wrongArguments says what is missing or too much, by the words of the command's own usage.
func wrongArguments(c *cobra.Command, args []string) error {
	var wanted []string
	words := strings.Fields(c.Use)[1:]
	for i, word := range words {
		if !strings.HasPrefix(word, "-") && !strings.HasPrefix(word, "[") && (i == 0 || !strings.HasPrefix(words[i-1], "-")) {
			wanted = append(wanted, word)
		}
	}
	if len(args) < len(wanted) {
		return fmt.Errorf("%s%s is missing; write it like: %s", prefix(c), wanted[len(args)], c.UseLine())
	}
	return fmt.Errorf("%s%q is one argument too many; write it like: %s", prefix(c), args[len(wanted)], c.UseLine())
}

// explainFlag names the flag that was probably meant.
func explainFlag(c *cobra.Command, err error) error {
	var unknown *pflag.NotExistError
	var value *pflag.InvalidValueError
	switch {
	case errors.Is(err, pflag.ErrHelp):
		return err
	case c.HasSubCommands() && c.Flags().NArg() > 0:
		// the flag was meant for a command that there is not
		return unknownCommand(c, c.Flags().Arg(0))
	case errors.As(err, &unknown):
		typed, written := unknown.GetSpecifiedName(), "--"+unknown.GetSpecifiedName()
		if letters := unknown.GetSpecifiedShortnames(); letters != "" {
			typed, written = letters, "-"+letters
		}
		var known []string
		c.Flags().VisitAll(func(f *pflag.Flag) {
			if !f.Hidden {
				known = append(known, f.Name)
			}
		})
		if word := spelling.Nearest(typed, known); word != "" {
			return fmt.Errorf("%sunknown flag %s; did you mean --%s?", prefix(c), written, word)
		}
		return fmt.Errorf("%sunknown flag %s; `%s --help` lists all", prefix(c), written, c.CommandPath())
	case errors.As(err, &value):
		// Only the errors of lists keep their cause, so a single number is parsed again.
		why := value.Unwrap().Error()
		_, asNumber := strconv.ParseUint(value.GetValue(), 0, 64)
		switch kind := value.GetFlag().Value.Type(); {
		case kind == "duration":
			why = "a number with its unit is needed, like 500ms, 10s or 2m"
		case errors.Is(err, strconv.ErrRange), strings.Contains(kind, "int") && !errors.Is(asNumber, strconv.ErrSyntax):
			why = "the number is out of range"
		case strings.HasPrefix(kind, "int"):
			why = "a whole number is needed"
		case strings.HasPrefix(kind, "uint"):
			why = "a whole number is needed, without a sign"
		case strings.HasPrefix(kind, "float"):
			why = "a number is needed, like 0.5"
		case kind == "bool":
			why = "use true or false, or give the flag without a value"
		}
		return fmt.Errorf("%s--%s %s: %s", prefix(c), value.GetFlag().Name, value.GetValue(), why)
	}
	return fmt.Errorf("%s%w; see `%s --help`", prefix(c), err, c.CommandPath())
}

func helpCommand(root *cobra.Command) *cobra.Command {
	return &cobra.Command{
		Use: "help [COMMAND]", Short: "Help about any command",
		Example: fmt.Sprintf("  %[1]s help %[2]s\n  %[1]s %[2]s --help", root.Name(), commandNames(root)[0]),
		RunE: func(c *cobra.Command, args []string) error {
			about := root
			for _, word := range args {
				next := commandNamed(about, word)
				if next == nil {
					return unknownCommand(about, word)
				}
				about = next
			}
			about.InitDefaultHelpFlag()
			about.InitDefaultVersionFlag()
			return about.Help()
		},
	}
}

func commandNamed(c *cobra.Command, name string) *cobra.Command {
	for _, below := range c.Commands() {
		if below.Name() == name || below.HasAlias(name) {
			return below
		}
	}
	return nil
}

// Messages of cobra's about flags that belong together; it has no types for them.
var (
	exclusiveFlags = regexp.MustCompile(`^if any flags in the group .* none of the others can be; \[(.*)\] were all set$`)
	oneOfFlags     = regexp.MustCompile(`^at least one of the flags in the group \[(.*)\] is required$`)
	requiredFlags  = regexp.MustCompile(`^required flag\(s\) (.*) not set$`)
)

// explainGroup says in a command's own words which flags do not go together, or are missing.
func explainGroup(err error) error {
	text := err.Error()
	flags := func(names, between string) string { return "--" + strings.Join(strings.Fields(names), between+"--") }
	if m := exclusiveFlags.FindStringSubmatch(text); m != nil {
		return fmt.Errorf("%s: use only one of them", flags(m[1], " and "))
	}
	if m := oneOfFlags.FindStringSubmatch(text); m != nil {
		return fmt.Errorf("%s is missing", flags(m[1], " or "))
	}
	if m := requiredFlags.FindStringSubmatch(text); m != nil {
		return fmt.Errorf("%s is missing", flags(strings.NewReplacer(`"`, "", ",", "").Replace(m[1]), " and "))
	}
	return err
}
