package main

import (
	"fmt"
	"sort"
	"strconv"
	"strings"
)

// version describes one FIX version for the generator.
type version struct {
	letter    byte // the version's name in table.txt
	name      string
	short     string // the version's name in docs/reference/generated/fix-fields.md
	begin     string // BeginString
	variable  string
	file      string
	applVerID string // DefaultApplVerID; empty unless the version runs over FIXT
}

var versions = []version{
	{'2', "FIX.4.2", "4.2", "FIX.4.2", "fix42", "table_fix42.go", ""},
	{'4', "FIX.4.4", "4.4", "FIX.4.4", "fix44", "table_fix44.go", ""},
	{'5', "FIX.5.0SP2", "5.0", "FIXT.1.1", "fix50SP2", "table_fix50sp2.go", "9"},
}

// field is one FIX version's definition of a tag.
type field struct {
	name, format string
	values       []string
}

// element is one field of a header, trailer or body. If the field is a NumInGroup, group has the
// members of its repeating group.
type element struct {
	tag      int
	required bool
	needed   bool // FIX makes the field optional, but the exchange requires it
	group    []element
}

// message is a FIX message, with its body in each version for which table.txt gives a body.
type message struct {
	kind, name string
	versions   string
	body       map[byte][]element
	says       []saying
	onlySent   bool // the exchange never receives this message, so the body has only the fields that it sends
}

// saying is a "says" or "carried" line of table.txt. It documents a field for
// docs/reference/generated/fix-fields.md.
type saying struct {
	way  string // the direction: "in", "out" or "both"
	tag  int
	text string
}

// table is the parsed content of table.txt.
type table struct {
	fields          map[byte]map[int]field
	header, trailer map[byte][]element
	messages        []*message
	carried         []saying // the fields of an order that its reports echo
	code            []int
}

// formats maps the data types of table.txt to the names of their constants in package fix.
var formats = map[string]string{
	"string": "formatString", "char": "formatChar", "boolean": "formatBoolean", "int": "formatInt",
	"seqnum": "formatSeqNum", "length": "formatLength",
	"float": "formatFloat", "timestamp": "formatTimestamp", "date": "formatDate", "data": "formatData",
	"count": "formatCount", "multiple": "formatMultiple",
}

// readTable parses and checks table.txt. A syntax error names its line.
func readTable(text string) (*table, error) {
	t := &table{fields: map[byte]map[int]field{}, header: map[byte][]element{}, trailer: map[byte][]element{}}
	for _, v := range versions {
		t.fields[v.letter] = map[int]field{}
	}
	for _, l := range joined(text) {
		if err := t.line(l.words); err != nil {
			return nil, fmt.Errorf("line %d: %w", l.number, err)
		}
	}
	return t, t.check()
}

type line struct {
	number int
	words  []string
}

// joined splits the text into logical lines. It drops comments, and appends each indented line to
// the line before it.
func joined(text string) []line {
	var lines []line
	for i, raw := range strings.Split(text, "\n") {
		words := strings.Fields(raw)
		switch {
		case len(words) == 0 || words[0][0] == '#':
		case raw[0] == ' ' && len(lines) > 0:
			last := &lines[len(lines)-1]
			last.words = append(last.words, words...)
		default:
			lines = append(lines, line{i + 1, words})
		}
	}
	return lines
}

func (t *table) line(words []string) error {
	need := map[string]int{"field": 5, "header": 4, "trailer": 4, "message": 4, "body": 4, "needs": 4, "adds": 4,
		"sends": 4, "says": 4, "carried": 2, "code": 2}[words[0]]
	switch {
	case need == 0:
		return fmt.Errorf("%q is not the beginning of a line of the table", words[0])
	case len(words) < need:
		return fmt.Errorf("%s needs at least %d words", words[0], need)
	}
	switch words[0] {
	case "field":
		return t.field(words[1:])
	case "message":
		t.messages = append(t.messages, &message{kind: words[1], name: words[2], versions: words[3],
			body: map[byte][]element{}})
		return nil
	case "says":
		return t.saying(words[1:])
	case "carried":
		tag, err := strconv.Atoi(words[1])
		t.carried = append(t.carried, saying{"both", tag, strings.Join(words[2:], " ")})
		return err
	case "code":
		for _, w := range words[1:] {
			tag, err := strconv.Atoi(w)
			if err != nil {
				return err
			}
			t.code = append(t.code, tag)
		}
		return nil
	}
	if words[2] != ":" {
		return fmt.Errorf("%s: a colon is missing", words[0])
	}
	elements, rest, err := readElements(spaced(strings.Join(words[3:], " ")))
	if err != nil || len(rest) > 0 {
		return fmt.Errorf("%s: elements end at %q: %v", words[0], rest, err)
	}
	for _, v := range []byte(words[1]) {
		if err := t.elements(words[0], v, elements); err != nil {
			return err
		}
	}
	return nil
}

func (t *table) field(words []string) error {
	tag, err := strconv.Atoi(words[0])
	if err != nil {
		return err
	}
	if formats[words[3]] == "" {
		return fmt.Errorf("field %d: unknown type %q", tag, words[3])
	}
	f := field{name: words[1], format: words[3]}
	if len(words) > 4 {
		f.values = strings.Split(strings.Join(words[4:], ","), ",")
	}
	for _, v := range []byte(words[2]) {
		if t.fields[v] == nil {
			return fmt.Errorf("field %d: unknown version %c", tag, v)
		}
		if _, twice := t.fields[v][tag]; twice {
			return fmt.Errorf("field %d is listed twice in version %c", tag, v)
		}
		t.fields[v][tag] = f
	}
	return nil
}

// elements executes a line of table.txt that lists elements. The argument what is the line's
// keyword. The line sets the header or the trailer, or it sets or changes the body of the most
// recent message.
func (t *table) elements(what string, v byte, elements []element) error {
	switch what {
	case "header":
		t.header[v] = elements
		return nil
	case "trailer":
		t.trailer[v] = elements
		return nil
	}
	if len(t.messages) == 0 {
		return fmt.Errorf("%s before any message", what)
	}
	m := t.messages[len(t.messages)-1]
	switch what {
	case "body", "sends":
		m.body[v] = append([]element(nil), elements...)
		m.onlySent = what == "sends"
	case "adds":
		m.body[v] = append(m.body[v], elements...)
	case "needs":
		for _, e := range elements {
			if !markNeeded(m.body[v], e.tag) {
				return fmt.Errorf("%s needs %d, which its body in version %c does not have", m.name, e.tag, v)
			}
		}
	}
	return nil
}

// markNeeded sets the field needed of the element with the tag, which may be inside a group. It
// returns false if there is no such element.
func markNeeded(elements []element, tag int) bool {
	for i := range elements {
		if elements[i].tag == tag {
			elements[i].needed = true
			return true
		}
		if markNeeded(elements[i].group, tag) {
			return true
		}
	}
	return false
}

func (t *table) saying(words []string) error {
	tag, err := strconv.Atoi(words[2])
	if err != nil {
		return err
	}
	m := t.message(words[0])
	if m == nil || words[1] != "in" && words[1] != "out" && words[1] != "both" {
		return fmt.Errorf("says: %s %s: unknown message or direction", words[0], words[1])
	}
	m.says = append(m.says, saying{words[1], tag, strings.Join(words[3:], " ")})
	return nil
}

func (t *table) message(kind string) *message {
	for _, m := range t.messages {
		if m.kind == kind {
			return m
		}
	}
	return nil
}

// spaced splits s into words, and makes each parenthesis a word of its own.
func spaced(s string) []string {
	return strings.Fields(strings.NewReplacer("(", " ( ", ")", " ) ").Replace(s))
}

// readElements parses elements up to a closing parenthesis or the end, and returns the remaining
// words.
func readElements(words []string) (elements []element, rest []string, err error) {
	for len(words) > 0 && words[0] != ")" {
		if words[0] == "(" {
			if len(elements) == 0 {
				return nil, words, fmt.Errorf("a group without a count")
			}
			var group []element
			if group, words, err = readElements(words[1:]); err != nil {
				return nil, words, err
			}
			if len(words) == 0 || len(group) == 0 {
				return nil, words, fmt.Errorf("a group is empty or does not end")
			}
			elements[len(elements)-1].group = group
			words = words[1:]
			continue
		}
		digits, required := strings.CutSuffix(words[0], "!")
		tag, err := strconv.Atoi(digits)
		if err != nil {
			return nil, words, err
		}
		elements = append(elements, element{tag: tag, required: required})
		words = words[1:]
	}
	return elements, words, nil
}

// check verifies that the table is consistent. Every element must be a field of its version.
// Exactly the NumInGroup fields must have a group. Every documented field must occur in its message
// in at least one version.
func (t *table) check() error {
	for _, v := range versions {
		for _, part := range [][]element{t.header[v.letter], t.trailer[v.letter]} {
			if len(part) == 0 {
				return fmt.Errorf("%s has no header or no trailer", v.name)
			}
			if err := t.checkElements(v, "header or trailer", part); err != nil {
				return err
			}
		}
		for _, m := range t.messages {
			if err := t.checkElements(v, m.name, m.body[v.letter]); err != nil {
				return err
			}
		}
	}
	for _, m := range t.messages {
		for _, s := range m.says {
			if _, ok := t.nameIn(m, s.tag); !ok {
				return fmt.Errorf("%s says something of %d, which no version's body has", m.name, s.tag)
			}
		}
	}
	for _, s := range t.carried {
		if _, ok := t.nameIn(t.carriedFields(), s.tag); !ok {
			return fmt.Errorf("%d is not carried by orders, replacements and reports of one version", s.tag)
		}
	}
	return nil
}

func (t *table) checkElements(v version, where string, elements []element) error {
	seen := map[int]bool{}
	for _, e := range elements {
		f, ok := t.fields[v.letter][e.tag]
		switch {
		case !ok:
			return fmt.Errorf("%s: %s: %d is not a field", v.name, where, e.tag)
		case seen[e.tag]:
			return fmt.Errorf("%s: %s: %d is listed twice", v.name, where, e.tag)
		case (f.format == "count") != (e.group != nil):
			return fmt.Errorf("%s: %s: %d counts a group without fields, or has fields and is no count", v.name, where,
				e.tag)
		}
		seen[e.tag] = true
		if err := t.checkElements(v, where, e.group); err != nil {
			return err
		}
	}
	return nil
}

// nameIn returns the field's name in the first version in which the message has that field.
func (t *table) nameIn(m *message, tag int) (string, bool) {
	for _, v := range versions {
		if _, ok := find(m.body[v.letter], tag); ok {
			return t.fields[v.letter][tag].name, true
		}
	}
	return "", false
}

// find returns the element with the tag, and also searches inside groups.
func find(elements []element, tag int) (element, bool) {
	for _, e := range elements {
		if e.tag == tag {
			return e, true
		}
		if in, ok := find(e.group, tag); ok {
			return in, true
		}
	}
	return element{}, false
}

// tags returns all tags of a version, in ascending order.
func (t *table) tags(v version) []int {
	tags := make([]int, 0, len(t.fields[v.letter]))
	for tag := range t.fields[v.letter] {
		tags = append(tags, tag)
	}
	sort.Ints(tags)
	return tags
}
