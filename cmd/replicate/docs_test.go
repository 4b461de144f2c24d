package main

import (
	"os"
	"testing"

	"exchange/internal/cli/helptext"
)

// The commands and flags that docs/replicate/applications.md names are there.
func TestCommandsInTheDocs(t *testing.T) {
	text, err := os.ReadFile("../../docs/replicate/applications.md")
	if err != nil {
		t.Fatal(err)
	}
	unknown, read := helptext.Unknown(rootCommand(), string(text))
	for _, fault := range unknown {
		t.Error(fault)
	}
	if read < 8 {
		t.Errorf("the page has %d command lines: the reading of it is broken", read)
	}
}
