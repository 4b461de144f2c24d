package generated

import (
	"io/fs"
	"os"
	"path"
	"testing"
)

// besideTheCode matches the guides that are not in docs/, but get the same checks as the manual.
// The function list_names in .ci/compat/run names those of them that are for users.
var besideTheCode = []string{"README.md", "contributing/*.md", "cmd/replicate/*.md",
	"consensus/replica/examples/README.md", "ring/README.md"}

// Pages returns the text of the README, of each page below docs/, and of the guides beside the
// code. The keys are paths from the module's root.
func Pages(t *testing.T) map[string]string {
	t.Helper()
	root, pages := os.DirFS(moduleRoot(t)), map[string]string{}
	var names []string
	err := fs.WalkDir(root, "docs", func(name string, _ fs.DirEntry, err error) error {
		if path.Ext(name) == ".md" {
			names = append(names, name)
		}
		return err
	})
	if err != nil || len(names) < 40 {
		t.Fatalf("%d pages: %v", len(names), err)
	}
	for _, pattern := range besideTheCode {
		matches, _ := fs.Glob(root, pattern) // The tree of an earlier release may have none.
		names = append(names, matches...)
	}
	for _, name := range names {
		text, err := fs.ReadFile(root, name)
		if err != nil {
			t.Fatal(err)
		}
		pages[name] = string(text)
	}
	return pages
}
