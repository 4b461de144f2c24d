package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestAManPageKeepsTheTextOfTheHelp(t *testing.T) {
	root := &cobra.Command{Use: "market", Short: "A market"}
	c := &cobra.Command{
		Use: "open FILE", Short: "Open it", Run: func(*cobra.Command, []string) {},
		Long:    "It reads *.toml and *.csv.\n\nWords:\n  <a>    a table\n  c      its second line",
		Example: "  market open --at 9:30 day.toml",
	}
	c.Flags().String("at", "", "the time, or <none> for *all*")
	root.AddCommand(c)
	dir := t.TempDir()
	if err := writeManual(root, dir); err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile(filepath.Join(dir, "man", "market-open.1"))
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		`"Jan 2000"`, "It reads *.toml and *.csv.\n\nWords:\n  <a>    a table\n  c      its second line\n",
		"the time, or <none> for *all*", "  market open --at 9:30 day.toml\n", "market(1)",
	} {
		if !strings.Contains(string(page), want) {
			t.Errorf("the page lacks %q:\n%s", want, page)
		}
	}
}
