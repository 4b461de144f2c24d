package textfile

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/pelletier/go-toml/v2"
)

type tomlItem struct {
	Name string `toml:"name,omitempty"`
}

type tomlFile struct {
	tomlItem
	Plain   int
	Hidden  int                 `toml:"-"`
	Any     any                 `toml:"any"`
	Table   *tomlItem           `toml:"table"`
	Items   []tomlItem          `toml:"items"`
	ByName  map[string]tomlItem `toml:"by_name"`
	Timeout Duration            `toml:"timeout"`
}

func TestUnknownKeysAreThoseOfTheDecodersStrictMode(t *testing.T) {
	for _, text := range []string{
		"name = 'a'\nPLAIN = 1\nany = {a = {b = 1}}\ntimeout = '1s'\n[table]\nName = 'b'\n[by_name.'a.b']\nname = 'c'",
		"hidden = 1\n\n# a comment\nother.deep = {a = 1}\ntable.nam = 1",
		"items = [\n{name = 'a'},\n{nam = 'b'}]\nby_name = {a = {nam = 1}}",
		"[[items]]\nname = '''\n\n'''\nnam = 1\n[[itemz]]\nnam = 1\n[table.deep]\nnam = 1\n[by_name.a]\nnam = 1",
	} {
		var want, got []int
		err := toml.NewDecoder(strings.NewReader(text)).DisallowUnknownFields().Decode(new(tomlFile))
		if strict, is := errors.AsType[*toml.StrictMissingError](err); is {
			for _, e := range strict.Errors {
				line, _ := e.Position()
				want = append(want, line)
			}
		}
		unknown, err := DecodeTOML([]byte(text), new(tomlFile))
		for _, key := range unknown {
			got = append(got, key.Line)
		}
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("%q: %v in the lines %v, want %v; %v", text, unknown, got, want, err)
		}
	}
	if unknown, _ := DecodeTOML([]byte("items = [{nam = 1}]"), new(tomlFile)); fmt.Sprint(unknown) != "[items.nam]" {
		t.Error(unknown)
	}
}

func TestShortenedKeepsTheEndOfAnError(t *testing.T) {
	for _, value := range []string{strings.Repeat("é", 1000), strings.Repeat("a b ", 1<<20)} {
		got := Shortened("first line\nsymbol " + value + ": use a shorter one")
		if !strings.HasPrefix(got, "first line\nsymbol ") || !strings.HasSuffix(got, ": use a shorter one") || len(got) > 1100 {
			t.Errorf("%.2000s", got)
		}
	}
	if text := strings.Repeat("a usual sentence ", 100); Shortened(text) != text {
		t.Error(Shortened(text))
	}
}
