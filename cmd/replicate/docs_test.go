package main

import (
	"os"
	"path/filepath"
	"testing"

	"exchange/internal/testprogram/generated"
)

// The commands and flags that the pages about this program name must exist.
func TestCommandsInTheDocs(t *testing.T) {
	pages, err := filepath.Glob("*.md")
	if err != nil {
		t.Fatal(err)
	}
	pages = append(pages, "../../consensus/replica/examples/README.md")
	lines := 0
	for _, page := range pages {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		unknown, read := generated.Unknown(rootCommand(), string(text))
		for _, fault := range unknown {
			t.Errorf("%s: %v", page, fault)
		}
		lines += read
	}
	if lines < 8 {
		t.Errorf("the pages have %d command lines: the reading of them is broken", lines)
	}
}
