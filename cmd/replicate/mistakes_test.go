package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"exchange/internal/cli"
	"exchange/internal/replicate/cluster"
)

// What is mistyped is an error that says what to write, with status 2.
func TestMistypedCommands(t *testing.T) {
	dir := t.TempDir()
	text, status := run(t, nil, "kv", "config")
	if status != 0 {
		t.Fatal(text)
	}
	file := func(name, from, to string) string {
		path := filepath.Join(dir, name)
		if !strings.Contains(text, from) {
			t.Fatalf("no %q in\n%s", from, text)
		}
		if err := os.WriteFile(path, []byte(strings.Replace(text, from, to, 1)), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	for _, c := range []struct{ typed, says string }{
		{"kv stauts", "did you mean `replicate kv status`?"},
		{"kv stauts --help", "did you mean `replicate kv status`?"},
		{"kv serve", "--config is missing"},
		{"kv put color", "VALUE is missing"},
		{"kv put 12345678901234567 x", "has 17 bytes; choose one of 16 at most"},
		{"kv get color --timeout 0", "choose a longer time"},
		{"kv demo --for 5", "a number with its unit is needed"},
		{"kv demo --for -5s", "a time cannot be negative"},
		{"kv demo --provider pigeon", "choose one of: shm, tcp, verbs"},
		{"kv demo --durability paper", "choose one of: none, memory, one-disk, disk"},
		{"kv demo --base-port 70000", "--base-port 70000: choose 1 to"},
		{"kv serve -c " + file("key", "heartbeat =", "heart ="), `unknown key "heart"`},
		{"kv serve -c " + file("type", "id = 1", "id = '1'"), "id: cannot decode TOML string into int"},
		{"kv serve -c " + file("port", "127.0.0.1:6402", "127.0.0.1:6401"), "is used by clients of member 1 already"},
		{"kv serve -c " + file("unit", "heartbeat = ''", "heartbeat = '7'"), "a duration is needed, like 7ms"},
	} {
		out, status := run(t, os.Environ(), strings.Fields(c.typed)...)
		if status != cli.ExitCannotRun || !strings.Contains(out, c.says) {
			t.Errorf("replicate %s: status %d, and it should say %q:\n%s", c.typed, status, c.says, out)
		}
	}
}

// A configuration may have been saved by an editor of Windows.
func TestConfigurationOfWindows(t *testing.T) {
	text, _ := run(t, nil, "kv", "config")
	path := filepath.Join(t.TempDir(), "replica 1.toml")
	wide := []byte{0xFF, 0xFE}
	for _, letter := range []byte(strings.ReplaceAll(text, "\n", "\r\n")) {
		wide = append(wide, letter, 0)
	}
	if err := os.WriteFile(path, wide, 0o600); err != nil {
		t.Fatal(err)
	}
	if c, err := cluster.ReadConfig(path); err != nil || len(c.Members) != 3 {
		t.Error(err)
	}
}
