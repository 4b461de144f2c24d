package market

import (
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"exchange/internal/config"

	"github.com/pelletier/go-toml/v2"
)

// lastKey matches a line up to the last key that gets a value.
var lastKey = regexp.MustCompile(`^.*\b(\w+)\s*=`)

// explain says what to write at the place that the decoder has refused. The decoder's own text
// names Go types and states of its parser. explain repeats no value, which could be a password.
func explain(text []byte, wrong *toml.DecodeError) error {
	number, column := wrong.Position()
	lines := strings.Split(string(text), "\n")
	line := lines[min(number, len(lines))-1]
	table, key := header.FindStringSubmatch(line), lastKey.FindStringSubmatch(line[:min(column, len(line))])
	if key == nil {
		key = topKey.FindStringSubmatch(line)
	}
	advice := "write KEY = VALUE or [[TABLE]], and close each quotation mark and bracket above"
	switch {
	case config.HasSpecialSpace(line):
		advice = config.SpecialSpaceAdvice
	case table != nil && slices.Contains(ownKeys, table[1]):
		advice = table[1] + " needs " + valueOf(table[1])
	case key != nil && strings.Contains(wrong.Error(), "already"):
		advice = key[1] + " is set twice; keep one of them"
	case key != nil:
		advice = key[1] + " needs " + valueOf(key[1])
	}
	return fmt.Errorf("line %d: %s", number, advice)
}

// valueOf describes the value of a key in the demo's tables.
func valueOf(key string) string {
	switch t := typeOf(reflect.TypeFor[File](), key); {
	case t == nil:
	case key == "demo":
		return "the header [demo], once in the file"
	case slices.Contains(ownKeys, key):
		return "the header [[" + key + "]] above each of its tables"
	case t == reflect.TypeFor[config.Duration]():
		return "a duration with its unit, like '10s'"
	case t.Kind() == reflect.String:
		return "a text between plain quotation marks, like 'ABC'"
	case t.Kind() == reflect.Bool:
		return "true or false, without quotation marks"
	case t.Kind() == reflect.Int || t.Kind() == reflect.Int64:
		return "a whole number, without quotation marks"
	case t.Kind() == reflect.Slice:
		return "a list of texts, like ['ABC', 'DEF']"
	case t.Kind() == reflect.Map:
		return "amounts by name, like { USD = 100_000, ABC = 500 }"
	}
	return "a number like 100_000, or a text between plain quotation marks"
}

// typeOf returns the type of a key in a table or in the tables below it, or nil.
func typeOf(table reflect.Type, key string) reflect.Type {
	if table.Kind() == reflect.Slice {
		table = table.Elem()
	}
	if table.Kind() != reflect.Struct {
		return nil
	}
	for _, field := range reflect.VisibleFields(table) {
		switch name, _, _ := strings.Cut(field.Tag.Get("toml"), ","); {
		case name == key && field.Type.Kind() == reflect.Pointer:
			return field.Type.Elem()
		case name == key:
			return field.Type
		case slices.Contains(ownKeys, name):
			if below := typeOf(field.Type, key); below != nil {
				return below
			}
		}
	}
	return nil
}
