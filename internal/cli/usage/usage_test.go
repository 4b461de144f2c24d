package usage

import (
	"io"
	"testing"
	"time"

	"github.com/spf13/cobra"
)

// Every level refuses what it does not know, also when help about it is asked for.
func TestExecute(t *testing.T) {
	for _, c := range []struct {
		args []string
		says string
	}{
		{[]string{"zoo", "feed", "lion"}, ""},
		{[]string{"zoo", "feed", "lion", "--every", "1h"}, ""},
		{[]string{"zoo", "feed", "--help"}, ""},
		{[]string{"help", "zoo", "feed"}, ""},
		{[]string{"zo"}, "unknown command \"zo\"; did you mean `program zoo`?"},
		{[]string{"zoo", "fede", "--help"}, "unknown command \"fede\"; did you mean `program zoo feed`?"},
		{[]string{"help", "zoo", "fede"}, "unknown command \"fede\"; did you mean `program zoo feed`?"},
		{[]string{"zoo"}, "zoo: a command is missing; choose one of: feed"},
		{[]string{"zoo", "feed"}, "zoo feed: ANIMAL is missing; write it like: program zoo feed ANIMAL [flags]"},
		{[]string{"zoo", "feed", "lion", "--evry", "1h"}, "zoo feed: unknown flag --evry; did you mean --every?"},
		{[]string{"zoo", "feed", "lion", "--every", "-1h"}, "zoo feed: --every -1h0m0s: a time cannot be negative"},
		{[]string{"zoo", "feed", "lion", "--every", "5"}, "zoo feed: --every 5: a number with its unit is needed, like 500ms, 10s or 2m"},
		{[]string{"zoo", "feed", "lion", "--meals", "-1"}, "zoo feed: --meals -1: a whole number is needed, without a sign"},
		{[]string{"zoo", "feed", "lion", "--meals", "256"}, "zoo feed: --meals 256: the number is out of range"},
		{[]string{"zoo", "feed", "lion", "--kilos", "1,5"}, "zoo feed: --kilos 1,5: a number is needed, like 0.5"},
		{[]string{"zoo", "feed", "lion", "--raw=no"},
			"zoo feed: --raw no: use true or false, or give the flag without a value"},
	} {
		root, zoo := &cobra.Command{Use: "program", SilenceErrors: true, SilenceUsage: true}, &cobra.Command{Use: "zoo"}
		feed := &cobra.Command{Use: "feed ANIMAL", Args: cobra.ExactArgs(1), RunE: func(*cobra.Command, []string) error { return nil }}
		feed.Flags().Duration("every", time.Hour, "")
		feed.Flags().Uint8("meals", 1, "")
		feed.Flags().Float64("kilos", 1, "")
		feed.Flags().Bool("raw", false, "")
		root.AddCommand(zoo)
		zoo.AddCommand(feed)
		root.SetArgs(c.args)
		root.SetOut(io.Discard)
		root.SetErr(io.Discard)
		Explain(root)
		said := ""
		if err := Execute(root); err != nil {
			said = err.Error()
		}
		if said != c.says {
			t.Errorf("%q: %q, want %q", c.args, said, c.says)
		}
	}
}
