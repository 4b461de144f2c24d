// Package examples_test checks what the manual gives its readers to copy. With the build tag long,
// it runs the commands of each page, and the example clients, against a demo.
package examples_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"exchange/internal/testprogram/generated"
)

// A page marks its examples in the first line of a fenced block, after the language:
//
//	```sh run              each command must end with status 0
//	```text input          the standard input of the commands before it
//	```text output         lines that the commands before it print; … stands for any text
//	```csv file NAME       a file that the page's commands read
//	```sh not-run REASON   commands that the test cannot run
//
// Commands in a section that speaks of the demo must have a mark. So must all commands of a page
// whose introduction says that the "commands on this page" act on a demo.

// block is a fenced block of a page.
type block struct {
	line                     int // of the opening fence
	language, mark, argument string
	text                     string
	section                  int // how many headings come before it
}

// page is a parsed Markdown file.
type page struct {
	blocks   []block
	sections []string // the text of each section, with its blocks
}

func parsePage(markdown string) page {
	p := page{sections: []string{""}}
	var open *block
	for i, line := range strings.Split(markdown, "\n") {
		info, isFence := strings.CutPrefix(strings.TrimSpace(line), "```")
		switch {
		case isFence && open == nil:
			words := append(strings.SplitN(info, " ", 3), "", "")
			open = &block{line: i + 1, language: words[0], mark: words[1], argument: words[2],
				section: len(p.sections) - 1}
			continue
		case isFence:
			p.blocks, open = append(p.blocks, *open), nil
		case open != nil:
			open.text += line + "\n"
		case strings.HasPrefix(line, "##"):
			p.sections = append(p.sections, "")
		}
		p.sections[len(p.sections)-1] += line + " "
	}
	return p
}

// readPages parses the manual and the other guides. The keys are paths from the project's root.
func readPages(t *testing.T) map[string]page {
	pages := map[string]page{}
	for name, text := range generated.Pages(t) {
		pages[name] = parsePage(text)
	}
	return pages
}

var (
	namesDemo     = regexp.MustCompile(`(?i)\bdemos?\b`)
	wholePageRuns = regexp.MustCompile(`(?i)commands on this page[^.]*\bdemo\b`)
	hasCommand    = regexp.MustCompile(`(?m)(^|[ /(])exchange [a-z]|^\s*(curl|python3|node|sh|kill|go run) `)
)

// markErrors lists the blocks of a page whose mark is missing or wrong.
func (p page) markErrors() (all []string) {
	for i, b := range p.blocks {
		wrong := func(why string) { all = append(all, fmt.Sprintf("%d: %s", b.line, why)) }
		switch b.mark {
		case "":
			isShell := slices.Contains([]string{"", "sh", "bash", "shell", "console"}, b.language)
			onDemo := wholePageRuns.MatchString(p.sections[0]) || namesDemo.MatchString(p.sections[b.section])
			if isShell && onDemo && hasCommand.MatchString(b.text) {
				wrong("commands for a demo need the mark `sh run`, or `sh not-run REASON`")
			}
		case "run":
		case "input", "output":
			if i == 0 || p.blocks[i-1].mark != "run" && p.blocks[i-1].mark != "input" {
				wrong("the block before " + b.mark + " must have the mark `run`")
			}
		case "file", "not-run":
			if b.argument == "" {
				wrong("`file` needs a name, and `not-run` a reason")
			}
		default:
			wrong("there is no mark " + b.mark)
		}
	}
	return all
}

func TestExamplesForADemoAreMarked(t *testing.T) {
	for name, p := range readPages(t) {
		for _, why := range p.markErrors() {
			t.Errorf("%s:%s", name, why)
		}
	}
}

func TestMissingAndWrongMarksAreFound(t *testing.T) {
	const status = "\nexchange status\n```\n"
	for markdown, want := range map[string]int{
		"On a running demo:\n```" + status:                                 1,
		"On a running demo:\n```sh run" + status:                           0,
		"On a running demo:\n```sh ran" + status:                           1,
		"On a running demo:\n```sh not-run" + status:                       1,
		"Start a demo.\n## Your own cluster\n```" + status:                 0,
		"The commands on this\npage act on a demo.\n## Look\n```" + status: 1,
		"## Start\n```sh\nexchange demo\n```\n":                            1,
		"```" + status + "```text output\nleader\n```\n":                   1,
	} {
		if got := parsePage(markdown).markErrors(); len(got) != want {
			t.Errorf("%q: %q, want %d errors", markdown, got, want)
		}
	}
}
