package config

import (
	"crypto/sha256"
	_ "embed"
	"fmt"
	"reflect"
	"strings"
	"sync"
)

// SharedSettings hashes the settings that must be the same at every replica, by their names in the
// configuration. Whoever leads goes by its own: with another list of accounts it would refuse a
// client that its predecessor knew, or take one without a password.
//
// The hashed text has every key of an empty Config, so a new key needs omitempty. Otherwise
// replicas of two versions would report different settings. The help of a key is free to change.
func (c *Config) SharedSettings() map[string]string {
	plan := c.Schedule()
	hashes := map[string]string{"day": plan.Hash()}
	for name, part := range map[string]Config{
		"instruments": {Instruments: c.Instruments}, "participants": {Participants: c.Participants},
		"fix_sessions": {FIXSessions: c.FIXSessions}, "ouch_accounts": {OUCHAccounts: c.OUCHAccounts},
		"durability": {Durability: c.Durability},
	} {
		text, err := part.Encode()
		if err != nil {
			continue // this part is not compared
		}
		sum := sha256.Sum256(withHashedComments(text))
		hashes[name] = fmt.Sprintf("%x", sum[:8])
	}
	if !c.HasSchedule() {
		delete(hashes, "day")
	}
	return hashes
}

// hashedCommentsText has a line "KEY COMMENT" for each comment that released programs hash with the
// settings. It is frozen: it is no help, and a new key gets no line.
//
//go:embed hashed_comments.txt
var hashedCommentsText string

var hashedComments = sync.OnceValue(func() map[string]string {
	comments := map[string]string{}
	for line := range strings.Lines(hashedCommentsText) {
		key, comment, _ := strings.Cut(line, " ")
		comments[key] = "# " + comment
	}
	return comments
})

// withHashedComments replaces the help in an encoded configuration by the frozen comments. A value
// has one line, and a list of tables has its comment above the first table.
func withHashedComments(text []byte) (hashed []byte) {
	table := ""
	for line := range strings.Lines(string(text)) {
		if line == defaultBatchComment {
			line = defaultBatchLine
		}
		key, _, _ := strings.Cut(line, " = ")
		switch name := strings.Trim(line, "[]\n"); {
		case table == "journal." && line == emptyJournalDir:
			key = "journal.dir"
		case line[0] == '#':
			continue
		case line[0] != '[':
			key = table + key
		case table != name+".":
			key, table = name, name+"."
		}
		hashed = append(append(hashed, hashedComments()[key]...), line...)
	}
	return hashed
}

// Differing names the settings in which two configurations differ: lists as a whole, and those of a
// table each, like limits.orders.
func Differing(a, b *Config) []string {
	return differingFields(reflect.ValueOf(a).Elem(), reflect.ValueOf(b).Elem(), "")
}

func differingFields(a, b reflect.Value, table string) (names []string) {
	for i := range a.NumField() {
		field := a.Type().Field(i)
		key, _, _ := strings.Cut(field.Tag.Get("toml"), ",")
		switch {
		case key == "-" || key == "":
		case field.Type.Kind() == reflect.Struct:
			names = append(names, differingFields(a.Field(i), b.Field(i), key+".")...)
		case same(a.Field(i), b.Field(i)):
		default:
			names = append(names, table+key)
		}
	}
	return names
}

// same compares two settings; an empty list is as good as none.
func same(a, b reflect.Value) bool {
	return a.Kind() == reflect.Slice && a.Len()+b.Len() == 0 || reflect.DeepEqual(a.Interface(), b.Interface())
}
