package journal

import "bytes"

// labelBytes is the number of bytes of a journal's id that Options.Label may use. The other bytes
// stay random.
const labelBytes = 8

// HasLabel reports whether the journal's id begins with the label. That is the case if the journal
// was created with this label as its Options.Label, and the label has at most 8 bytes.
func (v *View) HasLabel(label string) bool {
	return bytes.HasPrefix(v.newest.id[:labelBytes], []byte(label))
}
