package config

import (
	"bytes"
	"errors"
	"fmt"
	"sort"
	"strings"

	"github.com/pelletier/go-toml/v2/unstable"
)

// places are the lines of a TOML file at which its keys stand. Tables of a list have their index:
// members[0].http.
type places struct {
	line map[string]int
	all  []place // in the file's order
	ends []int   // where the file's lines end
}

type place struct {
	line   int
	key    string
	table  bool   // a header
	number string // the value, if it is one
}

// findPlaces reads the text up to its end, or to the first line that is no TOML: then bad is its
// number, and what says why.
func findPlaces(text []byte) (p places, bad int, what string) {
	p.line = map[string]int{}
	for i, b := range text {
		if b == '\n' {
			p.ends = append(p.ends, i)
		}
	}
	var parser unstable.Parser
	parser.Reset(text)
	count := map[string]int{}
	table := ""
	for parser.NextExpression() {
		e := parser.Expression()
		switch e.Kind {
		case unstable.Table, unstable.ArrayTable:
			name, line := p.keyAt(e)
			table = name
			if e.Kind == unstable.ArrayTable {
				table = fmt.Sprintf("%s[%d]", name, count[name])
				count[name]++
			}
			p.all = append(p.all, place{line: line, key: table, table: true})
			p.note(table, line)
		case unstable.KeyValue:
			p.value(table, e)
		}
	}
	err := parser.Error()
	if err == nil {
		return p, 0, ""
	}
	what = err.Error()
	var wrong *unstable.ParserError
	if errors.As(err, &wrong) {
		what = wrong.Message
		if at := cap(text) - cap(wrong.Highlight); at >= 0 && at <= len(text) {
			return p, 1 + bytes.Count(text[:at], []byte{'\n'}), what
		}
	}
	return p, 1, what
}

// value notes a key and, if its value is a table or a list of them, theirs.
func (p *places) value(table string, e *unstable.Node) {
	name, line := p.keyAt(e)
	if table != "" {
		name = table + "." + name
	}
	at := place{line: line, key: name}
	if v := e.Value(); v.Kind == unstable.Integer || v.Kind == unstable.Float {
		at.number = string(v.Data)
	}
	p.all = append(p.all, at)
	p.note(name, line)
	p.inside(name, e.Value())
}

func (p *places) inside(name string, v *unstable.Node) {
	switch v.Kind {
	case unstable.InlineTable:
		for i := v.Children(); i.Next(); {
			p.value(name, i.Node())
		}
	case unstable.Array:
		n := 0
		for i := v.Children(); i.Next(); n++ {
			p.inside(fmt.Sprintf("%s[%d]", name, n), i.Node())
		}
	}
}

func (p *places) note(key string, line int) {
	if _, known := p.line[key]; !known {
		p.line[key] = line
	}
}

// keyAt gives a key and its line. The parser's own Shape reads the whole file for each.
func (p *places) keyAt(e *unstable.Node) (name string, line int) {
	var words []string
	for i := e.Key(); i.Next(); {
		if line == 0 {
			line = 1 + sort.SearchInts(p.ends, int(i.Node().Raw.Offset))
		}
		words = append(words, string(i.Node().Data))
	}
	return strings.Join(words, "."), line
}

// near gives the line of a key, or of the table that it is missing in; 0: neither is there.
func (p *places) near(key string) int {
	for ; key != ""; key = parentKey(key) {
		if line := p.line[key]; line > 0 {
			return line
		}
	}
	return 0
}

// at gives the key or table that stands at a line, or goes on there, and where it begins.
func (p *places) at(line int) (begin int, key string) {
	if next := sort.Search(len(p.all), func(i int) bool { return p.all[i].line > line }); next > 0 {
		return p.all[next-1].line, p.all[next-1].key
	}
	return line, ""
}

// dottedBefore finds a key such as gateway.serve that has begun the table before a line. TOML
// allows no header for that table afterwards.
func (p *places) dottedBefore(table string, line int) (place, bool) {
	for _, v := range p.all {
		if v.line < line && !v.table && strings.HasPrefix(v.key, table+".") {
			return v, true
		}
	}
	return place{}, false
}

// last is the line of the last key that was read.
func (p *places) last() int {
	if len(p.all) == 0 {
		return 0
	}
	return p.all[len(p.all)-1].line
}

// within gives the whole name of a key that stands at a line.
func (p *places) within(line int, key string) string {
	table := ""
	for _, v := range p.all {
		if v.table && v.line <= line {
			table = v.key + "."
		}
	}
	return table + key
}

// parentKey is the table that a key belongs to: members[0].http, members[0], members.
func parentKey(key string) string {
	return key[:max(strings.LastIndexAny(key, ".["), 0)]
}
