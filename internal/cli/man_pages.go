package cli

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"

	"exchange/internal/cli/helptext"
	"exchange/internal/cli/release"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"
	"github.com/spf13/pflag"
)

// manualCommand is `PROGRAM manual DIR`, with which the packages are made.
func manualCommand() *cobra.Command {
	return &cobra.Command{
		Use: "manual DIR", Short: "Write man pages and shell completion", Args: cobra.ExactArgs(1), Hidden: true,
		Long:    "Writes man pages to DIR/man, and the completion of bash, zsh and fish to DIR/completion.",
		Example: "  exchange manual share",
		RunE:    func(c *cobra.Command, args []string) error { return writeManual(c.Root(), args[0]) },
	}
}

func writeManual(root *cobra.Command, dir string) error {
	name, pages, completion := root.Name(), filepath.Join(dir, "man"), filepath.Join(dir, "completion")
	if err := cmp.Or(os.MkdirAll(pages, 0o755), os.MkdirAll(completion, 0o755),
		root.GenBashCompletionFileV2(filepath.Join(completion, name+".bash"), true),
		root.GenZshCompletionFile(filepath.Join(completion, "_"+name)),
		root.GenFishCompletionFile(filepath.Join(completion, name+".fish"), true)); err != nil {
		return err
	}
	root.InitDefaultVersionFlag()
	helpToMarkdown(root, map[*pflag.Flag]bool{})
	// The pages have the date of the commit, so that two builds give the same bytes.
	date := cmp.Or(release.Built().Time, release.Undated)
	return doc.GenManTree(root, &doc.GenManHeader{Date: &date, Source: name + " " + release.Version}, pages)
}

// markup matches the characters of a line that Markdown would interpret, except backquotes.
var markup = regexp.MustCompile(`[\\*_<>\[\]&~]`)

// helpToMarkdown rewrites the help of a command and of all below it, because cobra/doc reads it as
// Markdown, and would lose tables and words such as <id>. Commands can share a flag, so done has
// the flags that are already rewritten.
func helpToMarkdown(c *cobra.Command, done map[*pflag.Flag]bool) {
	const columns = 72 // With its indentation, a line then fits into 80 columns.
	c.DisableAutoGenTag = true
	c.Long = "```\n" + helptext.Wrap(cmp.Or(c.Long, c.Short), columns) + "\n```"
	c.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if !done[f] {
			// As a quotation, the text is indented below its flag.
			done[f], f.Usage = true, "\n> "+markup.ReplaceAllString(f.Usage, `\$0`)
		}
	})
	for _, below := range c.Commands() {
		helpToMarkdown(below, done)
	}
}
