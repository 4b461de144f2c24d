package fix

import (
	"slices"

	"exchange/book"
)

// carriedPattern is the text that a pattern's order carries (details.go), with blanks in place of
// the values that may be any text: Account, party ids and the like.
type carriedPattern struct {
	text []byte
	// blanks are where the text has those values, in the order of the frame. The first is that of
	// blankCarried.
	blanks []struct{ start, end int }
}

// carriesAnyText tells whether the exchange only carries a field's value, and has no rule for it.
func (v *Version) carriesAnyText(tag int) bool {
	return (carried.has(tag) || tag == tagPartyID) && v.fields[tag].format == formatString && v.fields[tag].values == 0
}

func (p *carriedPattern) learn(text []byte) {
	p.text, p.blanks = append(p.text[:0], text...), p.blanks[:0]
}

// addBlank makes a blank of the text's next field with the tag. It returns noBlank if the text does
// not have that field, or if there is no room.
func (p *carriedPattern) addBlank(tag int, value []byte) int {
	at := 0
	if n := len(p.blanks); n > 0 {
		at = p.blanks[n-1].end + 1
	}
	for at < len(p.text) && blankCarried+len(p.blanks) < blanks {
		end := at + slices.IndexFunc(p.text[at:], func(c byte) bool { return c <= groupSeparator })
		if found, start := parseTag(p.text, at); found == tag {
			if string(p.text[start:end]) != string(value) {
				break
			}
			p.blanks = append(p.blanks, struct{ start, end int }{start, end})
			return blankCarried + len(p.blanks) - 1
		}
		at = end + 1
	}
	return noBlank
}

// appendFilled appends the text with a frame's values. kept is false if an order cannot carry that.
func (p *carriedPattern) appendFilled(dst []byte, f *filled) (_ []byte, kept bool) {
	from := 0
	for i, blank := range p.blanks {
		dst = append(append(dst, p.text[from:blank.start]...), f.value(blankCarried+i)...)
		from = blank.end
	}
	dst = append(dst, p.text[from:]...)
	return dst, len(dst) <= book.MaxFields
}
