// Probe lists the HTTP routes, JSON keys and metrics of a tree, for .ci/compat/run:
//
//	probe TREE PROGRAM STEPS           prints the lines of a baseline
//	probe TREE PROGRAM STEPS WANTED    prints the lines of the file WANTED that still hold
//
// PROGRAM is the tree's build of cmd/exchange. No line names a Go package or type, so code is free
// to move.
//
//	demo.go     starts a demo of the program
//	steps.go    runs the file STEPS against the demo
//	streams.go  reads WebSocket and NATS messages
//	lines.go    turns answers into lines
//	source.go   lists the JSON objects and metric names in the source, which a demo does not all show
package main

import (
	"fmt"
	"log"
	"os"
	"slices"
	"strings"
)

// demos is how many demos a baseline must agree on, and how many a check may try. A change of
// leader on a busy host can spoil a step of one demo.
const demos = 3

func main() {
	log.SetFlags(0)
	log.SetPrefix("compat: ")
	if len(os.Args) != 4 && len(os.Args) != 5 {
		log.Fatal("usage: probe TREE PROGRAM STEPS [WANTED]")
	}
	steps, err := os.ReadFile(os.Args[3])
	if err != nil {
		log.Fatal(err)
	}
	var lines []string
	source, err := readSource(os.Args[1])
	if err == nil && len(os.Args) == 4 {
		lines, err = baseline(source, os.Args[2], string(steps))
	} else if err == nil {
		lines, err = check(source, os.Args[2], string(steps), os.Args[4])
	}
	if err != nil {
		log.Fatal(err)
	}
	slices.Sort(lines)
	fmt.Println(strings.Join(slices.Compact(lines), "\n"))
}

// baseline returns the lines of the source, and those that every demo has shown.
func baseline(source *source, program, steps string) ([]string, error) {
	var always, firstFailed []string
	for i := range demos {
		seen := new(lineSet)
		failed, err := probeDemo(program, steps, seen, new(lineSet), nil)
		if err != nil {
			return nil, err
		}
		if i == 0 {
			always, firstFailed = seen.all(), failed
			log.Printf("%d steps failed, which is right if the release lacks what they ask for:\n%s",
				len(failed), strings.Join(failed, "\n"))
		} else if len(failed) != len(firstFailed) {
			return nil, fmt.Errorf("in another demo other steps failed; try again on a quiet host:\n%s", strings.Join(failed, "\n"))
		}
		always = slices.DeleteFunc(always, func(line string) bool { return !seen.has(line) })
	}
	return append(withoutImplied(always), source.lines()...), nil
}

// check returns the wanted lines that the source or any demo has shown.
func check(source *source, program, steps, wantedFile string) ([]string, error) {
	text, err := os.ReadFile(wantedFile)
	if err != nil {
		return nil, err
	}
	var holding, ofDemo []string
	wanted := new(lineSet)
	for line := range strings.Lines(string(text)) {
		line = strings.TrimSpace(line)
		wanted.add(line)
		if !strings.HasPrefix(line, sourcePrefix) {
			ofDemo = append(ofDemo, line)
		} else if source.has(line) {
			holding = append(holding, line)
		}
	}
	seen := new(lineSet)
	complete := func() bool {
		return !slices.ContainsFunc(ofDemo, func(line string) bool { return !seen.has(line) })
	}
	var failed []string
	for i := 0; i < demos && !complete(); i++ {
		if i > 0 {
			log.Printf("demo %d has not shown all answers of the releases; trying another", i)
		}
		failed, err = probeDemo(program, steps, seen, wanted, complete)
	}
	if !complete() && len(failed) > 0 {
		log.Printf("these steps failed:\n%s", strings.Join(failed, "\n"))
	}
	return append(holding, seen.all()...), err
}
