package main

// .ci/compat/run compiles this file into the package of a program, in this tree or in that of a
// release, together with a line that declares configuration as the program's default Config.

import (
	"encoding"
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/pelletier/go-toml/v2"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// TestListOffers writes the program's commands, flags, configuration keys and default values to the
// file that OFFERS names, one on each line. A line of what --help does not show begins with
// "hidden ".
func TestListOffers(t *testing.T) {
	root := rootCommand()
	root.InitDefaultVersionFlag()
	lines := commandOffers(root, root.Name(), false)
	lines = append(lines, keyOffers(reflect.TypeOf(configuration), root.Name()+" key ")...)
	if !reflect.ValueOf(configuration).IsZero() { // replicate has no struct of defaults
		lines = append(lines, keyDefaults(t, root.Name()+" key ")...)
	}
	slices.Sort(lines)
	text := strings.Join(slices.Compact(lines), "\n") + "\n"
	if err := os.WriteFile(os.Getenv("OFFERS"), []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

// commandOffers lists a command, its fixed arguments, its flags and the commands below it.
func commandOffers(c *cobra.Command, path string, hidden bool) (lines []string) {
	hidden = hidden || c.Hidden
	add := func(hide bool, line string) {
		if hidden || hide {
			line = "hidden " + line
		}
		lines = append(lines, line)
	}
	add(false, path)
	for _, argument := range c.ValidArgs {
		name, _, _ := strings.Cut(argument, "\t") // a description follows the tab
		add(false, path+" "+name)
	}
	addFlag := func(f *pflag.Flag) {
		add(f.Hidden, fmt.Sprintf("%s --%s %s", path, f.Name, f.Value.Type()))
		add(f.Hidden, fmt.Sprintf("%s --%s default %q", path, f.Name, f.DefValue))
		if f.Shorthand != "" {
			add(f.Hidden, fmt.Sprintf("%s -%s is --%s", path, f.Shorthand, f.Name))
		}
	}
	c.LocalFlags().VisitAll(addFlag)
	c.InheritedFlags().VisitAll(addFlag)
	for _, below := range c.Commands() {
		for _, name := range append([]string{below.Name()}, below.Aliases...) {
			lines = append(lines, commandOffers(below, path+" "+name, hidden)...)
		}
	}
	return lines
}

// keyOffers lists the keys of a TOML table, each with the kind of its value.
func keyOffers(table reflect.Type, prefix string) (lines []string) {
	for field := range table.Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("toml"), ",")
		switch {
		case name == "" && field.Anonymous && field.Type.Kind() == reflect.Struct:
			lines = append(lines, keyOffers(field.Type, prefix)...)
		case name == "-" || !field.IsExported():
		case name == "":
			lines = append(lines, valueOffers(field.Type, prefix+strings.ToLower(field.Name))...)
		default:
			lines = append(lines, valueOffers(field.Type, prefix+name)...)
		}
	}
	return lines
}

// valueOffers names the kind of a value as TOML has it, so that the Go type is free to change.
func valueOffers(value reflect.Type, key string) []string {
	zero := reflect.Zero(value)
	switch {
	case reflect.PointerTo(value).Implements(reflect.TypeFor[encoding.TextUnmarshaler]()):
		return []string{key + " string"}
	case value.Kind() == reflect.Pointer:
		return valueOffers(value.Elem(), key)
	case value.Kind() == reflect.Slice:
		return valueOffers(value.Elem(), key+"[]")
	case value.Kind() == reflect.Struct:
		return keyOffers(value, key+".")
	case zero.CanInt() || zero.CanUint():
		return []string{key + " integer"}
	case zero.CanFloat():
		return []string{key + " float"}
	}
	return []string{key + " " + value.Kind().String()}
}

// keyDefaults lists the default of each key, as a file has it. It leaves out the lists of tables,
// which are samples: a file without instruments has none.
func keyDefaults(t *testing.T, prefix string) (lines []string) {
	var top map[string]any
	text, err := toml.Marshal(configuration)
	if err == nil {
		err = toml.Unmarshal(text, &top)
	}
	if err != nil {
		t.Fatal(err)
	}
	var list func(prefix string, table map[string]any)
	list = func(prefix string, table map[string]any) {
		for key, value := range table {
			if below, isTable := value.(map[string]any); isTable {
				list(prefix+key+".", below)
			} else if values, _ := value.([]any); len(values) == 0 || reflect.TypeOf(values[0]).Kind() != reflect.Map {
				lines = append(lines, fmt.Sprintf("%s%s default %q", prefix, key, fmt.Sprint(value)))
			}
		}
	}
	list(prefix, top)
	return lines
}
