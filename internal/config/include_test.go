package config

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// writeIncluding writes names and texts in turn, and returns the path of the first file.
func writeIncluding(t *testing.T, files ...string) string {
	dir := t.TempDir()
	for i := 0; i < len(files); i += 2 {
		if err := os.WriteFile(filepath.Join(dir, files[i]), []byte(files[i+1]), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return filepath.Join(dir, files[0])
}

const loneMember = "members = [{id=1, fix='127.0.0.1:1', itch='127.0.0.1:2', http='127.0.0.1:3'}]\n"

func TestPeekFollowsIncludes(t *testing.T) {
	const own = "dir = '/of/another/host'\n\ninclude = 'a.toml'\n"
	var keys struct{ Cluster string }
	err := Peek(writeIncluding(t, "own.toml", own, "a.toml", "cluster = 'north'"), &keys)
	if err != nil || keys.Cluster != "north" {
		t.Errorf("got the cluster %q, %v", keys.Cluster, err)
	}
	err = Peek(writeIncluding(t, "own.toml", own, "a.toml", "\ncluster = 'north\n"), &keys)
	if err == nil || !strings.Contains(err.Error(), "a.toml, line 2: ") {
		t.Errorf("a wrong line in the included file: %v", err)
	}
	err = Peek(writeIncluding(t, "own.toml", "cluster = 'south'\n"+own), &keys)
	if !errors.Is(err, ErrOnlyOwnKeys) || keys.Cluster != "south" {
		t.Errorf("without the included file: got the cluster %q, %v", keys.Cluster, err)
	}
}

func TestAFileIncludesOthers(t *testing.T) {
	own := "dir = '/data'\ninclude = 'a.toml' # shared\n" + loneMember + "include = \"b.toml\""
	path := writeIncluding(t, "own.toml", own,
		"a.toml", "participants = ['F']\ninstruments = [{symbol='XYZ', tick='0.01'}]",
		"b.toml", "[[ouch_accounts]]\nusername = 'U'\npassword = 'word'\nparticipant = 'F'\n")
	c, err := Load(path)
	if err != nil || c.Instruments[0].Symbol != "XYZ" || len(c.OUCHAccounts) != 1 || len(c.Members) != 1 {
		t.Fatalf("%+v, %v", c, err)
	}
	text, err := WithIncludes(path, []byte(own))
	if _, keys, wrong := ReadReference("own", text); err != nil || wrong != nil || !keys["instruments"] {
		t.Errorf("a command sends %q: %v, %v", text, err, wrong)
	}
	if _, err := ReadMembers([]byte(own)); err == nil || !strings.Contains(err.Error(), "name the file") {
		t.Errorf("a text without its included files: %v", err)
	}
	dir := filepath.Dir(path)
	if os.Chmod(dir, 0o755) != nil || os.Chmod(filepath.Join(dir, "b.toml"), 0o644) != nil {
		t.Fatal("the modes cannot be changed")
	}
	if warnings := strings.Join(c.Warnings(path), "\n"); !strings.Contains(warnings, "b.toml has passwords") {
		t.Errorf("the warnings are: %s", warnings)
	}
}

func TestErrorsNameTheIncludedFile(t *testing.T) {
	for own, want := range map[string]string{
		"include = 'wrong.toml'\n":                         `wrong.toml, line 2: unknown key "durabilty"`,
		"spin = 'x'\ninclude = 'right.toml'\n":             "line 1: spin",
		"include = 'right.toml'\nspin = 'x'\n":             "line 2: spin",
		"include = 'right.toml'\ninclude = 'wrong.toml'\n": "wrong.toml, line 2: ",
		"\ninclude = 'missing.toml'\n":                     "line 2: include: open ",
		"include = ['right.toml']\n":                       "line 1: include: the name of one file",
		"include = 'own.toml'\n":                           "includes a file too",
	} {
		path := writeIncluding(t, "own.toml", own+loneMember, "right.toml", "dir = '/data'\n\nrealtime = false\n",
			"wrong.toml", "keep_awake = false\ndurabilty = 'disk'\n")
		if _, err := Load(path); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", own, err, want)
		}
	}
}

// admin apply sends one text to the leader, which knows nothing of the files.
func TestErrorsOfTheLeaderNameTheIncludedFile(t *testing.T) {
	const right, wrong = "[[instruments]]\nsymbol = 'A'\ntick = '1'\n", "\r\n[[instruments]]\r\nsymbol = 'B'\r\ntick = '0,05'"
	for own, want := range map[string][]string{
		"\ninclude = 'right.toml'\ninclude = 'wrong.toml'\n": {`own: DIR/wrong.toml, line 4: instruments: tick "0,05"`},
		"include = 'right.toml'\nlot = 0.5.\n":               {"own: line 2: "},
		"include = 'wrong.toml'\nlott = 1\n":                 {"\n  DIR/wrong.toml, line 4: ", "\n  line 2: unknown key"},
		"include = 'right.toml'\ntick = '2'\n":               {"own: line 2: ", "already set in DIR/right.toml, line 3;"},
		"[day]\ninclude = 'day.toml'\n":                      {"DIR/day.toml, line 1: ", "already set in DIR/own.toml, line 1;"},
	} {
		path := writeIncluding(t, "own.toml", own, "right.toml", right, "wrong.toml", wrong, "day.toml", "[day]\n")
		text, _ := WithIncludes(path, []byte(own))
		_, _, err := ReadReference("own", text)
		if err == nil {
			t.Fatalf("%q is accepted", own)
		}
		got := strings.ReplaceAll(Locate(path, err.Error()), filepath.Dir(path), "DIR")
		for _, part := range want {
			if !strings.Contains(got, part) {
				t.Errorf("%q: %s, want %q", own, got, part)
			}
		}
	}
}
