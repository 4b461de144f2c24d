package refdata

import (
	"slices"
	"strings"

	"exchange/book/internal/state"
)

// Text is a string that the market stores under a name, and does not interpret.
type Text struct{ Name, Text string }

func (t Text) hash() uint64 { return state.HashTexts(state.Seed, t.Name, t.Text) }

// Texts is a set of named texts. All is sorted by name, and has no empty text.
type Texts struct {
	All []Text
	// Sum is the sum of the hashes of all texts, so that the state hash does not have to read them.
	Sum uint64
}

func (t *Texts) find(name string) (int, bool) {
	return slices.BinarySearchFunc(t.All, name, func(e Text, name string) int { return strings.Compare(e.Name, name) })
}

// Get returns the text with a name, or "" if there is none.
func (t *Texts) Get(name string) string {
	if at, found := t.find(name); found {
		return t.All[at].Text
	}
	return ""
}

// Set stores a text under a name, or deletes the name if the text is empty. It reports whether
// anything changed.
func (t *Texts) Set(name, text string) (changed bool) {
	at, found := t.find(name)
	if found {
		changed = t.All[at].Text != text
		t.Sum -= t.All[at].hash()
		t.All = slices.Delete(t.All, at, at+1)
	}
	if text != "" {
		t.All = slices.Insert(t.All, at, Text{name, text})
		t.Sum += t.All[at].hash()
	}
	return changed || !found && text != ""
}

// Code writes or reads the texts. When it reads, it fails if their count exceeds the parameter
// most. The parameter what is the name of the texts in error messages.
func (t *Texts) Code(c *state.Codec, most int, what string) {
	for i := range state.Each[uint32](c, len(t.All), most, what) {
		e := state.Element(c, &t.All, i-1)
		c.Values(&e.Name)
		c.LongText(&e.Text)
		if e.Text == "" || i > 1 && t.All[i-2].Name >= e.Name {
			c.Fail("%s: %q", what, e.Name)
		} else if c.Reading {
			t.Sum += e.hash()
		}
	}
}
