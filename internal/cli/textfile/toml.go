package textfile

import (
	"bytes"
	"cmp"
	"reflect"
	"slices"
	"strings"
	"sync"

	"github.com/pelletier/go-toml/v2"
	"github.com/pelletier/go-toml/v2/unstable"
)

// UnknownKey is a key or a table of a TOML text for which a struct has no field.
type UnknownKey struct {
	Line int
	// Parts has the names of the tables around the key, and then the key.
	Parts []string
}

func (k UnknownKey) String() string { return strings.Join(k.Parts, ".") }

// mostUnknown is more unknown keys than any error shows.
const mostUnknown = 200

// DecodeTOML reads a text into the struct that v points to, and returns the keys for which it has
// no field. The decoder's own strict mode reads the whole text again for each of them, which takes
// minutes for a large file. If there are hundreds, DecodeTOML returns the first, and reads no
// value.
func DecodeTOML(text []byte, v any) ([]UnknownKey, error) {
	s, root := keySearch{text: text, line: 1}, reflect.TypeOf(v)
	var parser unstable.Parser
	var path []string
	parser.Reset(text)
	for table := root; parser.NextExpression(); {
		switch e := parser.Expression(); e.Kind {
		case unstable.Table, unstable.ArrayTable:
			table, path = s.key(root, nil, e)
		case unstable.KeyValue:
			s.value(table, path, e)
		}
		if len(s.unknown) >= mostUnknown {
			return s.unknown, nil
		}
	}
	if err := toml.Unmarshal(text, v); err != nil {
		return nil, err
	}
	return s.unknown, nil
}

// keySearch follows the keys of a text through the types of a struct.
type keySearch struct {
	text []byte
	// The field line has the line of the last unknown key, and offset its place in the text.
	line, offset int
	unknown      []UnknownKey
}

// value looks at a value of the type t, with all that it contains. A nil type is not searched.
func (s *keySearch) value(t reflect.Type, path []string, n *unstable.Node) {
	switch n.Kind {
	case unstable.KeyValue:
		t, path = s.key(t, path, n)
		s.value(t, path, n.Value())
	case unstable.InlineTable, unstable.Array:
		for i := n.Children(); t != nil && i.Next(); {
			s.value(t, path, i.Node())
		}
	}
}

// key returns the type and the path of a node's key in a table of the type t. The type is nil if
// the key is unknown, or if any keys may follow it.
func (s *keySearch) key(t reflect.Type, table []string, n *unstable.Node) (_ reflect.Type, path []string) {
	known, offset := true, 0
	path = slices.Clip(table)
	for i := n.Key(); i.Next(); {
		path, offset = append(path, string(i.Node().Data)), int(i.Node().Raw.Offset)
		if t != nil {
			t, known = typeOfKey(t, path[len(path)-1])
		}
	}
	if !known {
		s.line, s.offset = s.line+bytes.Count(s.text[s.offset:offset], []byte{'\n'}), offset
		s.unknown = append(s.unknown, UnknownKey{s.line, path})
	}
	return t, path
}

// typeOfKey finds a key in a table, or in a list of tables. Like the decoder, it ignores case.
func typeOfKey(table reflect.Type, key string) (_ reflect.Type, known bool) {
	switch table.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array:
		return typeOfKey(table.Elem(), key)
	case reflect.Map:
		return table.Elem(), true
	case reflect.Struct:
		key = strings.ToLower(key)
		for _, f := range FieldsOf(table) {
			if f.Key == key {
				return f.Type, true
			}
		}
		return nil, false
	}
	return nil, true
}

// Field is a field of a struct, with its key in small letters.
type Field struct {
	Key string
	reflect.StructField
}

var fieldsByType sync.Map

// FieldsOf lists the fields of a struct that TOML has keys for, with those of embedded structs. The
// caller must not change the list.
func FieldsOf(t reflect.Type) (fields []Field) {
	if known, found := fieldsByType.Load(t); found {
		return known.([]Field)
	}
	for f := range t.Fields() {
		switch key, _, _ := strings.Cut(f.Tag.Get("toml"), ","); {
		case key == "" && f.Anonymous && f.Type.Kind() == reflect.Struct:
			for _, inner := range FieldsOf(f.Type) {
				inner.Index = slices.Concat(f.Index, inner.Index)
				fields = append(fields, inner)
			}
		case key != "-" && f.IsExported():
			fields = append(fields, Field{strings.ToLower(cmp.Or(key, f.Name)), f})
		}
	}
	fieldsByType.Store(t, fields)
	return fields
}
