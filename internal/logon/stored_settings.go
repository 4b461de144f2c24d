package logon

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strings"

	"exchange/book"
)

// The replicated state keeps the settings of a session, an account or an operator as one text,
// which the book does not read. It is a JSON object with the keys of the configuration, sorted, and
// without the keys that have their zero value. So equal settings have equal texts, and no text is
// empty.
//
// The text leaves out what the book has as fields: the name, the participant, the flags,
// reset_numbers and the Protection. It never has a password.

// Text returns the session's settings as the state keeps them.
func (s FIXSession) Text() string {
	if !strings.Contains(s.Target, ">") { // otherwise the name does not tell where the target begins
		s.Target = ""
	}
	s.Sender, s.Participant, s.ResetNumbers = "", "", ""
	s.CancelOnDisconnect, s.MayReset, s.DropCopy = false, false, false
	return encodeSettings(s)
}

// Flags returns the session's flags in the book.
func (s FIXSession) Flags() uint8 {
	return flagIf(s.CancelOnDisconnect, book.CancelOnDisconnect) | flagIf(s.MayReset, book.MayReset) |
		flagIf(s.DropCopy, book.DropCopy)
}

// ParseFIXSession is the inverse of Name, Flags and Text. The caller sets Participant and
// ResetNumbers.
func ParseFIXSession(name string, flags uint8, text string) (s FIXSession, err error) {
	err = decodeSettings(text, &s)
	if s.Target == "" {
		s.Target = name[strings.LastIndexByte(name, '>')+1:]
	}
	s.Sender = strings.TrimSuffix(name, ">"+s.Target)
	s.CancelOnDisconnect, s.MayReset = flags&book.CancelOnDisconnect != 0, flags&book.MayReset != 0
	s.DropCopy = flags&book.DropCopy != 0
	if err == nil {
		err = s.Check()
	}
	return s, err
}

// Text returns the account's settings as the state keeps them. It may be slow: see Hashed.
func (a OUCHAccount) Text() string {
	a = a.Hashed()
	a.Username, a.Participant, a.ResetNumbers, a.CancelOnDisconnect = "", "", "", false
	return encodeSettings(a)
}

// Flags returns the account's flags in the book.
func (a OUCHAccount) Flags() uint8 { return flagIf(a.CancelOnDisconnect, book.CancelOnDisconnect) }

// ParseOUCHAccount is the inverse of Flags and Text. The caller sets Participant and ResetNumbers.
func ParseOUCHAccount(name string, flags uint8, text string) (a OUCHAccount, err error) {
	err = decodeSettings(text, &a)
	a.Username, a.CancelOnDisconnect = name, flags&book.CancelOnDisconnect != 0
	if err == nil {
		err = a.Check()
	}
	return a, err
}

// Text returns the operator's settings as the state keeps them.
func (o Operator) Text() string {
	o.Name = ""
	return encodeSettings(o)
}

// ParseOperator is the inverse of Text.
func ParseOperator(name, text string) (o Operator, err error) {
	err = decodeSettings(text, &o)
	o.Name = name
	if err == nil {
		err = o.Check()
	}
	return o, err
}

// fieldsByKey has the index of each field that a configuration has a key for, by the struct's type.
var fieldsByKey = func() map[reflect.Type]map[string]int {
	all := map[reflect.Type]map[string]int{}
	for _, settings := range []any{FIXSession{}, OUCHAccount{}, Operator{}} {
		t := reflect.TypeOf(settings)
		all[t] = map[string]int{}
		for field := range t.Fields() {
			if key, _, _ := strings.Cut(field.Tag.Get("toml"), ","); key != "-" && !field.Anonymous {
				all[t][key] = field.Index[0]
			}
		}
	}
	return all
}()

func encodeSettings(settings any) string {
	set, v := map[string]any{}, reflect.ValueOf(settings)
	for key, index := range fieldsByKey[v.Type()] {
		if value := v.Field(index); !value.IsZero() && (value.Kind() != reflect.Slice || value.Len() > 0) {
			set[key] = value.Interface()
		}
	}
	text, err := json.Marshal(set)
	if err != nil {
		panic(fmt.Sprintf("logon: a %T has a setting that JSON cannot carry: %v", settings, err))
	}
	return string(text)
}

// decodeSettings refuses an unknown key: it may be a restriction, which must not be ignored.
func decodeSettings(text string, settings any) error {
	var set map[string]json.RawMessage
	if err := json.Unmarshal([]byte(text), &set); err != nil {
		return fmt.Errorf("the stored settings cannot be read: %w", err)
	}
	v := reflect.ValueOf(settings).Elem()
	for key, value := range set {
		index, known := fieldsByKey[v.Type()][key]
		if !known {
			return fmt.Errorf("this program does not know the stored setting %s; upgrade it", key)
		}
		if err := json.Unmarshal(value, v.Field(index).Addr().Interface()); err != nil {
			return fmt.Errorf("the stored setting %s cannot be read: %w", key, err)
		}
	}
	return nil
}

func flagIf(set bool, flag uint8) uint8 {
	if set {
		return flag
	}
	return 0
}
