package examples_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// sampleClientID begins the client order ids that pages show. Each run of a client has another.
const sampleClientID = "132S2G"

// missingLine returns the first line that a page shows and the commands have not printed, or "".
// Each printed line counts once. The order of lines and the width of gaps may differ.
func missingLine(shown, printed string) string {
	squeeze := func(line string) string { return strings.Join(strings.Fields(line), " ") }
	wildcards := strings.NewReplacer("…", ".*", sampleClientID, `\w+`)
	left := strings.Split(printed, "\n")
	for line := range strings.Lines(shown) {
		line = squeeze(line)
		if line == "" || line == "…" {
			continue
		}
		pattern := regexp.MustCompile("^" + wildcards.Replace(regexp.QuoteMeta(line)) + "$")
		at := slices.IndexFunc(left, func(l string) bool { return pattern.MatchString(squeeze(l)) })
		if at < 0 {
			return line
		}
		left = slices.Delete(left, at, at+1)
	}
	return ""
}

func TestOutputIsCompared(t *testing.T) {
	const printed = "ANN   USD  3985\n< 9KBV-1 accepted\n"
	for shown, want := range map[string]string{
		"ANN USD 3985\n…\n< 132S2G-1 accepted\n": "",
		"… 3985\n":           "",
		"ANN USD 398\n":      "ANN USD 398",
		"ANN …\nANN USD …\n": "ANN USD …",
	} {
		if got := missingLine(shown, printed); got != want {
			t.Errorf("%q: %q is missing, want %q", shown, got, want)
		}
	}
}
