package main

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"unicode/utf8"

	"exchange/internal/cli/textfile"
)

// printer writes whole lines from several goroutines. On a terminal it can keep the last lines of
// something that goes on in place, below all others, so that it does not carry away what a person
// is reading.
type printer struct {
	out io.Writer

	mu      sync.Mutex
	kept    []string // of what goes on, the newest last
	most    int      // of them
	showing int      // of them, on the screen now
}

func newPrinter(out io.Writer) *printer { return &printer{out: out} }

// line writes a line above what goes on.
func (p *printer) line(s string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	fmt.Fprint(p.out, p.erase()+s+"\n"+p.draw())
}

// say writes a line in which there may be text of others.
func (p *printer) say(text string) { p.line(folded(p.out, textfile.Printable(text))) }

// painted is say in a colour.
func (p *printer) painted(colour func(string) string, text string) {
	p.line(colour(folded(p.out, textfile.Printable(text))))
}

// keep reserves the last lines of the terminal, so many at most, for what goes on; 0: its lines are
// lines like others.
func (p *printer) keep(lines int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.most = max(lines, 0)
}

// goOn writes a line of what goes on. In place of others there is less room: the fraction of the
// second that it begins with is left out.
func (p *printer) goOn(s string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.most == 0 {
		fmt.Fprintln(p.out, s)
		return
	}
	erased := p.erase()
	if at := strings.IndexByte(s, '.'); at == len("12:00:00") {
		_, rest, _ := strings.Cut(s, " ")
		s = s[:at] + " " + rest
	}
	p.kept = append(p.kept, s)
	if len(p.kept) > p.most {
		p.kept = append(p.kept[:0], p.kept[1:]...)
	}
	fmt.Fprint(p.out, erased+p.draw())
}

// erase moves the cursor to the first line of what goes on, and clears from there.
func (p *printer) erase() string {
	if p.showing == 0 {
		return ""
	}
	up := p.showing
	p.showing = 0
	return fmt.Sprintf("\r\x1b[%dA\x1b[J", up)
}

func (p *printer) draw() string {
	columns, rows := terminalSize(p.out)
	var b strings.Builder
	for _, s := range p.kept[max(len(p.kept)-rows+1, 0):] { // it may have become smaller
		b.WriteString(cut(s, columns-1) + "\n")
		p.showing++
	}
	return b.String()
}

// cut shortens a text without colours to so many letters.
func cut(s string, letters int) string {
	if utf8.RuneCountInString(s) <= letters {
		return s
	}
	return string([]rune(s)[:max(letters, 0)])
}
