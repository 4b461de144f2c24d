package ouch

import (
	"bytes"
	"cmp"
	"flag"
	"fmt"
	"go/ast"
	"go/constant"
	"go/parser"
	"go/token"
	"maps"
	"math"
	"reflect"
	"slices"
	"strings"
	"testing"

	"exchange/book"
	"exchange/internal/testprogram/generated"
)

var _ = flag.Bool("rewrite", false, "write docs/reference/generated/ouch-fields.md anew")

// The page takes its numbers and letters from the package, and its words from page_words_test.go.
func TestGeneratedFieldsPage(t *testing.T) {
	p := &fieldsPage{t: t, unused: maps.Clone(pageWords)}
	p.WriteString(fieldsIntroduction)
	p.writeRequests()
	p.writeReports()
	p.writeTags()
	p.writeRejectCodes()
	p.writeCancelReasons()
	for key := range p.unused {
		t.Errorf("pageWords has %s, which the page does not use", key)
	}
	if !t.Failed() {
		generated.Check(t, "ouch-fields.md", p.String())
	}
}

type fieldsPage struct {
	strings.Builder
	t      *testing.T
	unused map[string]string // the entries of pageWords that the page has not used yet
}

// words returns the entry of pageWords for the first key that has one.
func (p *fieldsPage) words(keys ...string) string {
	for _, key := range keys {
		if text := pageWords[key]; text != "" {
			delete(p.unused, key)
			return text
		}
	}
	p.t.Errorf("pageWords lacks %s", strings.Join(keys, " or "))
	return ""
}

func (p *fieldsPage) syntaxOf(file string) *ast.File {
	parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, 0)
	if err != nil {
		p.t.Fatal(err)
	}
	return parsed
}

type namedConstant struct {
	name  string
	value uint64
}

// constants returns a file's constants of one type. It reads the source, because a program cannot
// list its own constants.
func (p *fieldsPage) constants(file, typeName string) (all []namedConstant) {
	for node := range ast.Preorder(p.syntaxOf(file)) {
		spec, ok := node.(*ast.ValueSpec)
		if !ok || fmt.Sprint(spec.Type) != typeName {
			continue
		}
		for i, value := range spec.Values {
			literal, ok := value.(*ast.BasicLit)
			if !ok {
				p.t.Fatalf("the value of %s is not a literal", spec.Names[i])
			}
			number, _ := constant.Uint64Val(constant.MakeFromLiteral(literal.Value, literal.Kind, 0))
			all = append(all, namedConstant{spec.Names[i].Name, number})
		}
	}
	if len(all) == 0 {
		p.t.Fatalf("%s has no constants of type %s", file, typeName)
	}
	return all
}

func (p *fieldsPage) writeRequests() {
	p.WriteString("\n## Requests\nYou may omit the appendage of any request.\n")
	for _, c := range p.constants("request.go", "RequestType") {
		r := Request{Type: RequestType(c.value)}
		end := p.writeLayout(c, &r)
		fmt.Fprintf(p, "| %d | | appendage |\n", end)
	}
}

func (p *fieldsPage) writeReports() {
	p.WriteString(reportsIntroduction)
	// The codec knows more reports than the exchange sends. Those that it sends come from
	// events.go.
	sent := map[string]bool{}
	for node := range ast.Preorder(p.syntaxOf("events.go")) {
		if name, ok := node.(*ast.Ident); ok {
			sent[name.Name] = true
		}
	}
	for _, c := range p.constants("report.go", "ReportType") {
		if !sent[c.name] {
			continue
		}
		r := Report{Type: ReportType(c.value)}
		end := p.writeLayout(c, &r)
		switch {
		case len(r.AppendTo(nil)) > end:
			fmt.Fprintf(p, "| %d | | appendage, even if its length is 0 |\n", end)
		case r.Type != SystemEvent: // A System Event belongs to no channel, so it has no tags.
			fmt.Fprintf(p, "| %d | | appendage, only in a channel other than 0 |\n", end)
		}
	}
}

// encoder is a *Request or a *Report.
type encoder interface{ AppendTo([]byte) []byte }

// writeLayout writes a message's heading and fixed fields, and returns their length. It finds a
// field by setting all its bits in an empty message, and seeing which encoded bytes change.
func (p *fieldsPage) writeLayout(c namedConstant, empty encoder) (end int) {
	type span struct {
		field string
		size  int
	}
	spans := map[int]span{}
	blank := empty.AppendTo(nil)
	for field, value := range reflect.ValueOf(empty).Elem().Fields() {
		if field.Name == "Type" || field.Name == "Tags" {
			continue
		}
		setAllBits(value)
		encoded := empty.AppendTo(nil)
		value.SetZero()
		if at := bytes.IndexByte(encoded, 0xFF); at >= 0 {
			spans[at] = span{field.Name, bytes.Count(encoded, []byte{0xFF})}
		}
	}
	fmt.Fprintf(p, "\n### %s (%c)\n| offset | bytes | field |\n|---|---|---|\n", p.words(c.name), c.value)
	fmt.Fprintf(p, "| 0 | 1 | type `%c` |\n", blank[0])
	for end = 1; spans[end].size > 0; end += spans[end].size {
		s := spans[end]
		fmt.Fprintf(p, "| %d | %d | %s |\n", end, s.size, p.words(c.name+"."+s.field, "."+s.field))
	}
	if rest := blank[end:]; len(rest) > 0 && !bytes.Equal(rest, new(Tags).append(nil)) {
		p.t.Errorf("%s: no field explains the byte at offset %d", c.name, end)
	}
	return end
}

func setAllBits(v reflect.Value) {
	if v.Kind() != reflect.Array {
		v.SetUint(math.MaxUint64)
		return
	}
	for i := range v.Len() {
		setAllBits(v.Index(i))
	}
}

func (p *fieldsPage) writeTags() {
	p.WriteString(tagsIntroduction)
	if code := codeForTag(TagUserRefIdx, 0); code != 0 {
		p.t.Fatalf("the order with which the tags are tried is itself rejected: %v", code)
	}
	for _, c := range p.constants("tags.go", "Tag") {
		tag := Tag(c.value)
		rejects := rejectsOfNumber(tag)
		if tagLen[tag] == 1 {
			rejects = rejectsOfLetter(tag)
		}
		name := cmp.Or(tagNames[tag], strings.TrimPrefix(c.name, "Tag"))
		fmt.Fprintf(p, "| %d | %s | %d | %s | %s |\n", tag, name, tagLen[tag], p.words(c.name), rejects)
	}
}

// anyInstrument is a Directory in which every symbol is listed.
type anyInstrument struct{ Directory }

func (anyInstrument) Instrument(Symbol) (Instrument, bool) { return Instrument{Tick: 1, Lot: 1}, true }

// codeForTag returns the code with which an Acceptor rejects a plain order that has this tag, or 0.
func codeForTag(tag Tag, value uint64) RejectReason {
	a := Acceptor{dir: anyInstrument{}, account: Account{Firms: []Firm{MakeFirm("FIRM")}}}
	r := Request{Type: EnterOrder, UserRefNum: 1, Side: SideBuy, Quantity: 100, Price: 100, TimeInForce: TIFDay,
		Display: DisplayVisible, Capacity: CapacityAgency, Sweep: 'N', Cross: CrossNone}
	r.Tags.Set(tag, value)
	return RejectReason(a.commandOf(second, &r).RefTag)
}

func hexCode(code RejectReason) string { return fmt.Sprintf("0x%02X", uint16(code)) }

// rejectsOfNumber returns the reject code for the largest value of a tag with several bytes.
func rejectsOfNumber(tag Tag) string {
	if code := codeForTag(tag, math.MaxUint64>>(64-8*tagLen[tag])); code != 0 {
		return hexCode(code)
	}
	return ""
}

// rejectsOfLetter tries every value of a tag with one byte, and describes the rejects.
func rejectsOfLetter(tag Tag) string {
	letters := map[RejectReason][]string{}
	var usual RejectReason
	for value := range uint64(256) {
		code := codeForTag(tag, value)
		letters[code] = append(letters[code], letterName(value))
		if len(letters[code]) > len(letters[usual]) {
			usual = code
		}
	}
	var parts []string
	for _, code := range slices.Sorted(maps.Keys(letters)) {
		if code != 0 && code != usual {
			parts = append(parts, hexCode(code)+" for "+strings.Join(letters[code], ", "))
		}
	}
	if usual != 0 {
		rest := " for all values"
		if len(parts) > 0 {
			rest = " for all other values"
		}
		parts = append(parts, hexCode(usual)+rest+" except "+strings.Join(letters[0], ", "))
	}
	return strings.Join(parts, "; ")
}

func letterName(value uint64) string {
	switch {
	case value == ' ':
		return "blank"
	case value < ' ' || value > '~':
		return fmt.Sprintf("the byte %d", value)
	}
	return string(rune(value))
}

func (p *fieldsPage) writeRejectCodes() {
	p.WriteString(rejectsIntroduction)
	for _, c := range p.constants("message.go", "RejectReason") {
		code := RejectReason(c.value)
		if rejectTexts[code] == "" {
			p.t.Errorf("rejectTexts lacks %s", c.name)
		}
		// A code needs words here only if its text does not give all its causes.
		var more string
		if pageWords[c.name] != "" {
			more = p.words(c.name)
		}
		fmt.Fprintf(p, "| %s | %v | %s |\n", hexCode(code), code, more)
	}
}

// writeCancelReasons lists the reasons to which one of the book's reasons translates.
func (p *fieldsPage) writeCancelReasons() {
	p.WriteString("\n## Cancel reasons\n| reason in Canceled (`C`) | cause |\n|---|---|\n")
	sent := map[CancelReason]bool{}
	for reason := range 256 {
		sent[cancelReason(book.Reason(reason))] = true
	}
	for _, c := range p.constants("message.go", "CancelReason") {
		if sent[CancelReason(c.value)] {
			fmt.Fprintf(p, "| %c | %s |\n", c.value, p.words(c.name))
		}
	}
}
