package health

import (
	"io"
	"strings"
)

// Level says how urgent a line is.
type Level string

// A Fact needs no action, a Warning needs one soon, and an Alarm needs one now.
const (
	Fact    Level = "fact"
	Warning Level = "warning"
	Alarm   Level = "alarm"
)

// Line is one statement about a cluster. A list in its text has line breaks.
type Line struct {
	Level Level  `json:"level"`
	Text  string `json:"text"`
}

// report collects lines. What is printed to it is a Fact.
type report struct {
	lines []Line
	// begun is the printed text that has no end of line yet.
	begun string
	// brief leaves out the details.
	brief bool
}

// details takes the facts that Summary leaves out, or has in its own words.
func (r *report) details() io.Writer { return r.detailsUnless(false) }

// detailsUnless is like details, but keeps a fact in the summary while it is unusual.
func (r *report) detailsUnless(unusual bool) io.Writer {
	if r.brief && !unusual {
		return io.Discard
	}
	return r
}

func (r *report) alarm(text string) { r.lines = append(r.lines, Line{Alarm, text}) }
func (r *report) warn(text string)  { r.lines = append(r.lines, Line{Warning, text}) }

func (r *report) Write(p []byte) (int, error) {
	r.begun += string(p)
	if text, ended := strings.CutSuffix(r.begun, "\n"); ended {
		r.lines = append(r.lines, Line{Fact, text})
		r.begun = ""
	}
	return len(p), nil
}
