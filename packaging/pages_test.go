package main

import (
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

// Each link in the pages of an archive leads to a file or a directory of that archive. A Debian
// package gets its pages from the same function.
func TestArchiveHasNoDeadLink(t *testing.T) {
	t.Chdir("..")
	dir := t.TempDir()
	for _, name := range programNames {
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	from := &tree{version: "1.2", time: time.Unix(1_000_000_000, 0)}
	archive, err := from.archive(&programs{system: "linux", arch: "arm64", dir: dir}, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	content := map[string]string{}
	for _, entry := range listed(t, archive) {
		name, text, _ := strings.Cut(entry, " ")
		content[path.Clean(name)] = text
	}
	anyLink, checked := regexp.MustCompile(`\]\(([^()\s]+)\)`), 0
	for name, text := range content {
		if path.Ext(name) != ".md" {
			continue
		}
		for _, m := range anyLink.FindAllStringSubmatch(codeBlock.ReplaceAllString(text, ""), -1) {
			target, _, _ := strings.Cut(m[1], "#")
			if target == "" || strings.Contains(target, "://") {
				continue
			}
			checked++
			if _, has := content[path.Join(path.Dir(name), target)]; !has {
				t.Errorf("%s links to %s, which the archive lacks", name, m[1])
			}
		}
	}
	if checked < 100 {
		t.Errorf("%d links were found: the reading of the pages is broken", checked)
	}
}

func TestLinkedFiles(t *testing.T) {
	t.Chdir("..")
	const page = "[a](../go.mod#x) [b](#here) [c](https://example.com/) [d](examples/ci)\n```\nf[0](x)\n```\n"
	got, err := linkedFiles("docs/page.md", []byte(page))
	if want := []string{"go.mod", "docs/examples/ci/orders_test.go"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("%q, %v; want %q", got, err, want)
	}
	for _, dead := range []string{"[a](missing.md)", "[a](../..)"} {
		if _, err := linkedFiles("docs/page.md", []byte(dead)); err == nil {
			t.Errorf("%s is accepted", dead)
		}
	}
}
