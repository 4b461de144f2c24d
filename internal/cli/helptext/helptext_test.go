package helptext

import (
	"bytes"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestWrap(t *testing.T) {
	for _, c := range []struct{ in, out string }{
		{"one two three four", "one two\nthree four"},
		{"one two\nthree four\n\nfive", "one two\nthree four\n\nfive"},
		{"écoute bien là", "écoute\nbien là"},
		{"a-word-longer-than-a-line x", "a-word-longer-than-a-line\nx"},
		{"Words:\n  buy   an order that is long", "Words:\n  buy   an order that is long"},
		{"\n", ""},
	} {
		if got := Wrap(c.in, 10); got != c.out {
			t.Errorf("%q: %q, want %q", c.in, got, c.out)
		}
	}
}

func TestFold(t *testing.T) {
	in := "short  line\n  a line that is long\n\nx"
	if got, want := Fold(in, 14), "short  line\n  a line that\n  is long\n\nx"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

// All that cobra writes by itself fits too: descriptions, lists of commands and flags.
func TestFit(t *testing.T) {
	long := strings.Repeat("some words ", 30)
	below := &cobra.Command{Use: "below", Short: long, Long: long, Run: func(*cobra.Command, []string) {}}
	below.Flags().String("flag", "", long)
	root := &cobra.Command{Use: "program", Long: long}
	root.AddCommand(below)
	Fit(root)
	for _, args := range [][]string{{"--help"}, {"below", "--help"}} {
		var out bytes.Buffer
		root.SetOut(&out)
		root.SetArgs(args)
		if err := root.Execute(); err != nil {
			t.Fatal(err)
		}
		if n := strings.Count(out.String(), "words"); n != 60 {
			t.Errorf("%v: %d of 60 words are there:\n%s", args, n, out.String())
		}
		for line := range strings.Lines(out.String()) {
			if len(strings.TrimSpace(line)) > 80 {
				t.Errorf("%v: %q is too wide", args, line)
			}
		}
	}
}

func TestFoldKeepsAQuotedWordWhole(t *testing.T) {
	got := Fold(`it's wrong; run change 'A  &  B'\''s bank' now`, 24)
	if want := "it's wrong; run change\n'A  &  B'\\''s bank' now"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
