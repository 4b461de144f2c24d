package main

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestFromC builds the shared library and a C program that calls it. The program sends the messages
// in testdata/messages.txt, and the indented lines of that file are the expected answers.
func TestFromC(t *testing.T) {
	dir := t.TempDir()
	library, caller := filepath.Join(dir, "libbook.so"), filepath.Join(dir, "caller")
	run(t, nil, "go", "build", "-buildmode=c-shared", "-o", library, ".")
	run(t, nil, "cc", "-Wall", "-Werror", "-o", caller, "testdata/caller.c", library, "-Wl,-rpath,"+dir)
	story, err := os.ReadFile("testdata/messages.txt")
	if err != nil {
		t.Fatal(err)
	}
	var messages bytes.Buffer
	for line := range strings.Lines(string(story)) {
		if !strings.HasPrefix(line, " ") {
			messages.WriteString(line)
		}
	}
	for _, way := range []string{"single", "batches"} {
		got := run(t, messages.Bytes(), caller, way)
		if want := answers(string(story)); got != want {
			t.Errorf("%s: got\n%s\nwant\n%s", way, got, want)
		}
	}
	// The library's function engine_prebuild converts messages into commands in advance, which must
	// not change any report. It converts only whole batches of 1,024 messages, so the test sends a
	// few batches and a remainder. The test also modifies partly filled orders, because their
	// filled quantity cannot be known in advance.
	messages.Reset()
	for i := 1; i <= 600; i++ {
		fmt.Fprintf(&messages, "enter %d sell 9@100\nioc 7000 buy %d@100\n", i%50, 1+i%8)
		fmt.Fprintf(&messages, "modify %d sell 5@101\ncancel %[1]d sell 0@101\n", i%50)
	}
	got, want := run(t, messages.Bytes(), caller, "prebuilt"), run(t, messages.Bytes(), caller, "single")
	if n := strings.Count(want, "sell 5@101"); got != want || n != 2*600 {
		t.Errorf("prebuilt messages have the same reports: %v; %d are of 5 at 101", got == want, n)
	}
}

// answers returns the output that the C program should print for the text of testdata/messages.txt.
// The program repeats only the first two words of each message.
func answers(story string) string {
	var b strings.Builder
	for line := range strings.Lines(story) {
		if words := strings.Fields(line); !strings.HasPrefix(line, " ") {
			line = words[0] + " " + words[1] + "\n"
		}
		b.WriteString(line)
	}
	return b.String()
}

func run(t *testing.T, input []byte, name string, arguments ...string) string {
	t.Helper()
	c := exec.Command(name, arguments...)
	var errors bytes.Buffer
	c.Stdin, c.Stderr = bytes.NewReader(input), &errors
	out, err := c.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", c, err, errors.Bytes())
	}
	return string(out)
}

func TestDigits(t *testing.T) {
	for _, v := range []uint64{0, 7, 42, 99, 100, 9_999, 10_000, 12_345_678, 99_999_999} {
		if back := value(digits(v)); back != v {
			t.Errorf("%d is read as %d", v, back)
		}
	}
	if got := digits(12_345_678); got != 0x3837363534333231 {
		t.Errorf("12345678 is written as %x", got)
	}
}
