package exchange_test

import (
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"

	"exchange/internal/testprogram/generated"
)

var (
	blocks   = regexp.MustCompile("(?s)```.*?```")
	links    = regexp.MustCompile(`\]\(([^()\s]+)\)`)
	target   = regexp.MustCompile("`make ([a-z0-9-]+)`")
	fileName = regexp.MustCompile("`([A-Za-z0-9_./-]+(?:\\.(?:go|md|txt|sh|toml|yml|s|json)|/))`")
)

// TestLinksAndFilesInTheDocs: each link in a page leads to a file of this tree and to a heading
// there, and each make target that it names between backquotes exists. So does each file or folder
// that the manual or another guide names.
func TestLinksAndFilesInTheDocs(t *testing.T) {
	pages := map[string]string{}
	var tree strings.Builder // all paths, each behind a slash and on a line
	err := filepath.WalkDir(".", func(file string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && d.Name() == ".git" {
			return fs.SkipDir
		}
		file = filepath.ToSlash(file)
		tree.WriteString("/" + file)
		if d.IsDir() {
			tree.WriteString("/")
		}
		tree.WriteString("\n")
		if strings.HasSuffix(file, ".md") && !strings.Contains(file, "node_modules/") {
			text, err := os.ReadFile(file)
			if err != nil {
				return err
			}
			pages[file] = string(text)
		}
		return nil
	})
	if err != nil || len(pages) < 10 {
		t.Fatalf("%d pages: %v", len(pages), err)
	}
	makefile, err := os.ReadFile("Makefile")
	if err != nil {
		t.Fatal(err)
	}
	checked, guides := 0, generated.Pages(t)
	for page, text := range pages {
		_, isGuide := guides[page]
		text = blocks.ReplaceAllString(text, "")
		for _, m := range links.FindAllStringSubmatch(text, -1) {
			if strings.Contains(m[1], "://") {
				continue
			}
			checked++
			file, anchor, _ := strings.Cut(m[1], "#")
			file = path.Join(path.Dir(page), file)
			if strings.HasPrefix(m[1], "#") {
				file = page
			}
			if _, err := os.Stat(file); err != nil {
				t.Errorf("%s: the link %s leads nowhere", page, m[1])
			} else if anchor != "" && !anchors(pages[file])[anchor] {
				t.Errorf("%s: the link %s: there is no such heading", page, m[1])
			}
		}
		for _, m := range target.FindAllStringSubmatch(text, -1) {
			checked++
			if !strings.Contains(string(makefile), "\n"+m[1]+":") {
				t.Errorf("%s: the Makefile has no target %s", page, m[1])
			}
		}
		for _, m := range fileName.FindAllStringSubmatch(text, -1) {
			if !isGuide || madeByPrograms[m[1]] || strings.HasPrefix(m[1], "github.com/") {
				continue
			}
			checked++
			if name := "/" + strings.TrimPrefix(m[1], "/"); !strings.Contains(tree.String(), name+"\n") {
				t.Errorf("%s names %s, which is not in this tree", page, m[1])
			}
		}
	}
	if checked < 100 {
		t.Errorf("%d links and files were found: the reading of the pages is broken", checked)
	}
}

// anchors gives the names by which links reach a page's headings.
func anchors(text string) map[string]bool {
	all := map[string]bool{}
	for line := range strings.Lines(blocks.ReplaceAllString(text, "")) {
		if !strings.HasPrefix(line, "#") {
			continue
		}
		all[strings.Map(func(r rune) rune {
			switch {
			case r == ' ':
				return '-'
			case unicode.IsLetter(r) || unicode.IsDigit(r) || r == '-' || r == '_':
				return unicode.ToLower(r)
			}
			return -1
		}, strings.TrimSpace(strings.TrimLeft(line, "#")))] = true
	}
	return all
}

// madeByPrograms are files that are not in the tree.
var madeByPrograms = map[string]bool{"cluster.json": true, "demo-record.json": true, "replica-N.toml": true}

// manualPages lists the pages of the manual and the other guides, without the design decisions.
func manualPages(t *testing.T) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(generated.Pages(t))),
		func(page string) bool { return path.Dir(page) == "docs/decisions" })
}

var nameInDocs = regexp.MustCompile(`\b(docs/[\w./-]*[\w/]|(contributing|cmd/replicate)/\w+\.md)(#[\w-]+)?`)

// deadNames returns the paths of pages that a text names, and that do not exist.
func deadNames(text string) (dead []string) {
	for _, name := range nameInDocs.FindAllString(text, -1) {
		file, anchor, _ := strings.Cut(name, "#")
		_, err := os.Stat(file)
		if err == nil && anchor == "" {
			continue
		}
		page, _ := os.ReadFile(file)
		if err != nil || !anchors(string(page))[anchor] {
			dead = append(dead, name)
		}
	}
	return dead
}

// Messages, help texts, comments, the packages and the chart name pages by their paths. Each of
// these paths must exist.
func TestPagesThatOtherFilesName(t *testing.T) {
	named := 0
	err := fs.WalkDir(os.DirFS("."), ".", func(file string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && (file == ".git" || file == "dist" || d.Name() == "node_modules"):
			return fs.SkipDir
		case !d.Type().IsRegular() || namesOtherDocs[file]:
			return nil
		}
		text := readFile(t, file)
		if !strings.Contains(text, "docs/") && !strings.Contains(text, ".md") || !utf8.ValidString(text) {
			return nil
		}
		named++
		for _, name := range deadNames(text) {
			t.Errorf("%s names %s, which does not exist", file, name)
		}
		return nil
	})
	if err != nil || named < 50 {
		t.Errorf("%d files name a page: %v", named, err)
	}
	if dead := deadNames("See docs/README.md, docs/gone.md and docs/README.md#gone."); len(dead) != 2 {
		t.Errorf("of two dead names, these are found: %q", dead)
	}
}

// namesOtherDocs are the files whose paths below docs/ are made up, or belong to another project.
var namesOtherDocs = map[string]bool{"docs_test.go": true, "packaging/pages_test.go": true,
	"internal/page/assets/lightweight-charts.js": true}

// The index of the design decisions has each of them once, with the title of its page.
func TestEachDecisionIsInTheIndex(t *testing.T) {
	index := strings.ReplaceAll(readFile(t, "docs/decisions/README.md"), "\n  ", " ")
	pages, err := filepath.Glob("docs/decisions/[0-9]*.md")
	if err != nil || len(pages) == 0 {
		t.Fatalf("%d decisions: %v", len(pages), err)
	}
	for _, page := range pages {
		heading, _, _ := strings.Cut(readFile(t, page), "\n")
		number, title, _ := strings.Cut(strings.TrimPrefix(heading, "# "), " ")
		entry := "- [" + number + "](" + filepath.Base(page) + ") " + title + "\n"
		if strings.Count(index, entry) != 1 {
			t.Errorf("docs/decisions/README.md must have this entry once:\n%s", entry)
		}
	}
}

// A reader must find each page in the manual's index, or in the README.md of the page's folder.
func TestEachPageIsInAnIndex(t *testing.T) {
	pages := manualPages(t)
	listed := map[string]bool{"README.md": true, "docs/README.md": true}
	for _, index := range pages {
		if path.Base(index) != "README.md" || index == "README.md" {
			continue
		}
		for _, m := range links.FindAllStringSubmatch(readFile(t, index), -1) {
			listed[path.Join(path.Dir(index), m[1])] = true
		}
	}
	for _, page := range pages {
		if !listed[page] {
			t.Errorf("no index links to %s", page)
		}
	}
}
