package main

import (
	"bytes"
	"fmt"
	"strings"
)

// fieldsPage is the page of the manual that this program generates in full.
const fieldsPage = "docs/reference/generated/fix-fields.md"

const fieldsPageHead = `# FIX messages, field by field

This page lists the fields that the exchange reads and sends in each FIX message. A field without a
note has its standard FIX meaning, or is explained in [the FIX reference](../fix/sessions.md).

| notation | meaning |
|---|---|
| **bold** | The field is required in every FIX version that has it |
| *italic* | The field is required in FIX.4.2, and optional in the later versions |
| in 4.4 5.0 | The field or message exists only in these versions. 5.0 stands for FIX.5.0SP2 |
| required in 4.2 4.4 | The field is required in these versions, and optional in the others |

` + "`go generate ./fix` generates this page from `fix/dictionary/table.txt`" + `.
`

const carriedHead = `
## Carried fields, in D, G and 8
The exchange stores these fields with the order, but they do not affect how the order trades. Each
ExecutionReport (8) of the order returns them unchanged. A field in a replace request (G) overwrites
the order's value.
`

// ways has the words for each direction in the heading of a message.
var ways = map[string]string{"in": "to the exchange", "out": "from the exchange", "both": "both ways"}

// page returns the contents of docs/reference/generated/fix-fields.md.
func (t *table) page() []byte {
	var b bytes.Buffer
	b.WriteString(fieldsPageHead)
	for _, m := range t.messages {
		if len(m.says) > 0 {
			way := m.says[0].way
			for _, s := range m.says {
				if s.way != way {
					way = "both"
				}
			}
			fmt.Fprintf(&b, "\n## %s %s, %s", m.kind, m.name, ways[way])
			if in := m.shortVersions(); len(in) < len(versions) {
				fmt.Fprintf(&b, ", in %s", strings.Join(in, " "))
			}
			b.WriteByte('\n')
			t.fieldList(&b, m)
		}
	}
	b.WriteString(carriedHead)
	t.fieldList(&b, t.carriedFields())
	return b.Bytes()
}

// fieldList writes the list of a message's fields. Fields with the same description share one list
// item.
func (t *table) fieldList(b *bytes.Buffer, m *message) {
	type item struct {
		mark     string // the emphasis: ** for a required field, * if only FIX.4.2 requires it
		versions string
		text     string
	}
	var items []item
	fields := map[item][]string{}
	for _, s := range m.says {
		name, _ := t.nameIn(m, s.tag)
		it := item{text: s.text}
		it.mark, it.versions = m.versionsOf(s.tag)
		if fields[it] == nil {
			items = append(items, it)
		}
		fields[it] = append(fields[it], fmt.Sprintf("%s (%d)", name, s.tag))
	}
	for _, it := range items {
		names := it.mark + strings.Join(fields[it], ", ") + it.mark + it.versions
		if it.text != "" {
			names += ": " + it.text
		}
		fmt.Fprintf(b, "- %s\n", names)
	}
}

// shortVersions returns the short names of the FIX versions that have the message.
func (m *message) shortVersions() (in []string) {
	for _, v := range versions {
		if strings.IndexByte(m.versions, v.letter) >= 0 {
			in = append(in, v.short)
		}
	}
	return in
}

// versionsOf describes where a field exists and where it is required. The result mark is "**" if
// every version that has the field requires it, and "*" if only FIX.4.2 does. The result text names
// the versions that have the field, unless all versions of the message do. If only some versions
// require the field and the mark is empty, the text names these versions too.
func (m *message) versionsOf(tag int) (mark, text string) {
	var have, need []string
	for _, v := range versions {
		if e, ok := find(m.body[v.letter], tag); ok {
			have = append(have, v.short)
			if e.required || e.needed {
				need = append(need, v.short)
			}
		}
	}
	if len(have) < len(m.shortVersions()) {
		text = " in " + strings.Join(have, " ")
	}
	switch {
	case len(need) == 0:
	case len(need) == len(have):
		mark = "**"
	case len(need) == 1 && need[0] == versions[0].short:
		mark = "*"
	default:
		text += ", required in " + strings.Join(need, " ")
	}
	return mark, text
}

// carriedFields returns the order fields that reports only echo, such as Account. It returns them
// in the form of a message, so that fieldList can print them. A FIX version has such a field only
// if its messages D, G and 8 all have it.
func (t *table) carriedFields() *message {
	c := &message{versions: "245", body: map[byte][]element{}, says: t.carried}
	for _, v := range versions {
		for _, s := range t.carried {
			if t.carries(v, s.tag) {
				c.body[v.letter] = append(c.body[v.letter], element{tag: s.tag})
			}
		}
	}
	return c
}

func (t *table) carries(v version, tag int) bool {
	for _, kind := range []string{"D", "G", "8"} {
		if m := t.message(kind); m == nil {
			return false
		} else if _, ok := find(m.body[v.letter], tag); !ok {
			return false
		}
	}
	return true
}
