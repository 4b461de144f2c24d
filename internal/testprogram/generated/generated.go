// Package generated keeps the pages in docs/reference/generated equal to what the program knows. A
// test builds a page's text from the program's own tables, and passes it to Check. For the other
// pages, Unknown finds the commands and flags that they name and the program lacks.
package generated

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const notice = "<!-- Generated from the program. Do not edit this page: run `make reference`. -->"

// Check fails the test if the page with that file name differs from text, whose first line is the
// title. With the flag -rewrite, Check writes the page instead. The test's package must define that
// flag, because some packages also use it for their stories.
func Check(t *testing.T, name, text string) {
	t.Helper()
	title, body, _ := strings.Cut(text, "\n")
	want := title + "\n\n" + notice + "\n" + body
	file := filepath.Join(moduleRoot(t), "docs", "reference", "generated", name)
	if rewrite := flag.Lookup("rewrite"); rewrite != nil && rewrite.Value.String() == "true" {
		if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	got, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if string(got) != want {
		t.Errorf("docs/reference/generated/%s differs from the program; run make reference", name)
	}
}

// moduleRoot returns the nearest directory above the test's package that has a go.mod.
func moduleRoot(t *testing.T) string {
	dir, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir
		}
	}
	t.Fatal("the test does not run inside the module")
	return ""
}
