package reference

import (
	"crypto/sha256"
	"encoding/base64"
	"slices"
	"strings"
)

// pastValues has the values of an entry's settings that were replaced, the oldest first. They show
// that a file is outdated in one setting, even if somebody has edited another setting of the entry.
// The book keeps them as a second note beside the history.
//
// Each word has a source, a hash of the setting's key, and a hash of the value.
type pastValues []string

const (
	keyHashLen, valueHashLen = 2, 6
	// valuesKept is as many words as fit into a note.
	valuesKept = 50
)

func pastValuesNote(key Key) string { return "was " + key.String() }

// hashOfValue returns a word without its source. Notes keep it, so it must never change.
func hashOfValue(setting, value string) string {
	hash := func(text string, length int) string {
		sum := sha256.Sum256([]byte(text))
		return base64.RawURLEncoding.EncodeToString(sum[:])[:length]
	}
	return hash(setting, keyHashLen) + hash(setting+"="+value, valueHashLen)
}

// replacedBy returns the source that has last replaced a value of a setting, or 0 if none has.
func (p pastValues) replacedBy(setting, value string) source {
	return history{past: p}.replacedBy(hashOfValue(setting, value))
}

// after returns the past values after a source has changed an entry. It returns nil if the entry is
// added or removed, because the history covers that.
func (p pastValues) after(by source, from, to *Entry) pastValues {
	if from == nil || to == nil {
		return nil
	}
	for _, s := range from.Kind.Settings() {
		if from.Settings[s.Key] != to.Settings[s.Key] {
			p = p.with(by, s.Key, from.Settings[s.Key])
		}
	}
	return p
}

// with returns the past values after a source has replaced one value of a setting.
func (p pastValues) with(by source, setting, value string) pastValues {
	hash := hashOfValue(setting, value)
	p = slices.DeleteFunc(slices.Clone(p), func(word string) bool { return word[1:] == hash })
	p = append(p, string(by)+hash)
	for len(p) > valuesKept {
		at := p.leastNeeded()
		p = slices.Delete(p, at, at+1)
	}
	return p
}

// leastNeeded returns the index of the second value of the setting with the most values. So a
// setting that changes daily pushes out no other setting. The first value stays, because the
// replicas' files often have it for years. Every kind has fewer settings than valuesKept, so a full
// list has a setting with two values.
func (p pastValues) leastNeeded() int {
	bySetting := map[string][]int{}
	var longest []int
	for i, word := range p {
		setting := word[1 : 1+keyHashLen]
		bySetting[setting] = append(bySetting[setting], i)
		if len(bySetting[setting]) > len(longest) {
			longest = bySetting[setting]
		}
	}
	return longest[1]
}

func (s *State) readPastValues(keys []Key) error {
	if s.pastValues == nil {
		s.pastValues = map[Key]pastValues{}
	}
	notes, err := s.readNotes(keys, pastValuesNote)
	for i, note := range notes {
		s.pastValues[keys[i]] = strings.Fields(note)
	}
	return err
}

// differingLogins lists the logins of other data that the state lacks, or has with other settings.
func (s *State) differingLogins(other *Data) (keys []Key) {
	for _, k := range loginKinds {
		for _, e := range other.entries[k] {
			if !equal(s.Entry(e.Key), e) {
				keys = append(keys, e.Key)
			}
		}
	}
	return keys
}

// recall reads what the market remembers of the entries that are changed or removed.
func (s *State) recall(changes []Change) error {
	var unread, changed []Key
	for _, c := range changes {
		if _, read := s.histories[c.Key]; !read && c.From != nil {
			unread = append(unread, c.Key)
		}
		if c.Action() == "change" {
			changed = append(changed, c.Key)
		}
	}
	if err := s.ReadHistories(unread...); err != nil {
		return err
	}
	return s.readPastValues(changed)
}
