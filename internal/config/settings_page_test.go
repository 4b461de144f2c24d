package config

import (
	"flag"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"exchange/internal/testprogram/generated"
)

// generated.Check reads this flag.
var _ = flag.Bool("rewrite", false, "write docs/reference/generated/settings.md anew")

const settingsIntroduction = `# Settings

This page lists every setting of a replica's configuration file.
[configuration.md](../../operate/configuration.md) has a file to copy, and
says [how to change a setting](../../operate/configuration.md#change-a-setting) of a running cluster.

Your file needs only the settings that differ from the defaults, and its own lists of members,
instruments, participants and sessions. Write a duration as a string with a unit, such as '250ms'.
An unknown key is an error. A dash in the column "default" means that the setting has no value
unless you give one; its description says what applies then.
`

// The page of settings has the keys, defaults and descriptions of Config.
func TestGeneratedSettingsPage(t *testing.T) {
	page := settingsPage()
	for line := range strings.Lines(page) {
		if strings.HasSuffix(line, "|  |\n") {
			t.Errorf("a setting has no description: %s", line)
		}
	}
	generated.Check(t, "settings.md", page)
}

// settingsPage has one section for the top-level keys, and one for each table or list of tables.
func settingsPage() string {
	defaults := Default()
	defaults.Participants = nil // the sample firms are no default
	config := reflect.ValueOf(defaults)

	var top, tables strings.Builder
	top.WriteString("\n## Top-level settings\n" + tableHead("default"))
	for _, field := range settingsOf(config.Type()) {
		key, value := keyOf(field), config.FieldByIndex(field.Index)
		switch kind := field.Type.Kind(); {
		case kind == reflect.Struct:
			fmt.Fprintf(&tables, "\n## `[%s]`\n%s", key, tableHead("default"))
			for _, inner := range settingsOf(field.Type) {
				text := defaultText(inner, value.FieldByIndex(inner.Index))
				tables.WriteString(settingRow(key+".", inner, text))
			}
		case (kind == reflect.Slice || kind == reflect.Map) && field.Type.Elem().Kind() == reflect.Struct:
			heading := "[[" + key + "]]"
			if kind == reflect.Map {
				heading = "[" + key + ".NAME]"
			}
			fmt.Fprintf(&tables, "\n## `%s`\n%s\n\n%s", heading, description(field), tableHead("type"))
			for _, inner := range settingsOf(field.Type.Elem()) {
				tables.WriteString(settingRow("", inner, typeText(inner.Type)))
			}
		default:
			top.WriteString(settingRow("", field, defaultText(field, value)))
		}
	}
	// The key include is replaced before the file is decoded, so Config has no field for it.
	top.WriteString("| `include` | - | A file whose text [replaces this line]" +
		"(../../operate/configuration.md#share-settings-between-files). |\n")
	return settingsIntroduction + top.String() + tables.String()
}

// settingsOf returns the fields that a file can set, including those of embedded structs.
func settingsOf(table reflect.Type) (fields []reflect.StructField) {
	for _, field := range reflect.VisibleFields(table) {
		if field.IsExported() && !field.Anonymous && keyOf(field) != "-" {
			fields = append(fields, field)
		}
	}
	return fields
}

func keyOf(field reflect.StructField) string {
	key, _, _ := strings.Cut(field.Tag.Get("toml"), ",")
	return key
}

func tableHead(column string) string {
	return "| setting | " + column + " | description |\n|---|---|---|\n"
}

func settingRow(prefix string, field reflect.StructField, column string) string {
	return fmt.Sprintf("| `%s%s` | %s | %s |\n", prefix, keyOf(field), column, description(field))
}

var markdownEscapes = strings.NewReplacer("|", `\|`, "*", `\*`, "<", `\<`)

func description(field reflect.StructField) string {
	return markdownEscapes.Replace(field.Tag.Get("comment"))
}

// defaultText writes a default as in a file. An empty value is a dash, and so is a 0 that
// stands for "not set".
func defaultText(field reflect.StructField, value reflect.Value) string {
	optional := strings.HasSuffix(field.Tag.Get("toml"), ",omitempty")
	if value.Kind() == reflect.Bool || value.Kind() == reflect.Int && !optional {
		return fmt.Sprintf("`%v`", value)
	}
	if value.IsZero() || value.Kind() == reflect.Slice && value.Len() == 0 {
		return "-"
	}
	if duration, is := value.Interface().(Duration); is {
		text, _ := duration.MarshalText() // it never fails
		return fmt.Sprintf("`'%s'`", text)
	}
	if value.Kind() == reflect.String {
		return fmt.Sprintf("`'%s'`", value)
	}
	return fmt.Sprintf("`%v`", value)
}

func typeText(of reflect.Type) string {
	if of == reflect.TypeFor[Duration]() {
		return "duration"
	}
	switch of.Kind() {
	case reflect.Pointer:
		return typeText(of.Elem())
	case reflect.Slice:
		return "list of " + typeText(of.Elem()) + "s"
	case reflect.String:
		return "string"
	case reflect.Bool:
		return "boolean"
	case reflect.Interface:
		return "number or string"
	}
	return "integer"
}
