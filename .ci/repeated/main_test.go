package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func writePackage(t *testing.T, quick, long string) string {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"quick_test.go": "package p\n" + quick,
		"long_test.go":  "//go:build linux && long\n\npackage p\n" + long,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestOnlyTestsThatCannotDifferAreRepeated(t *testing.T) {
	const both = "func TestA() { a() }; func TestB() {};"
	for _, c := range []struct{ quick, long, longElsewhere, want string }{
		{quick: "func a() { a() }", long: "func TestC() {}", want: "TestA TestB"},
		{quick: "func a() { print(testnet.Long) }", want: "TestB"},
		{quick: "func a() { V{}.m() }; func (V) m() { print(n) }; var n = testnet.Share(9)", want: "TestB"},
		{quick: `func a() { exec.LookPath("ip") }`, want: "TestB"},
		{longElsewhere: "func TestA() {}", want: "TestB"},
		{quick: "func init() { n = testnet.Share(9) }"},
		{quick: "func TestMain() { n = testnet.Share(9) }"},
		{quick: "type a struct{ V[int] }; func (*V[T]) Read() { print(testnet.Long) }", want: "TestB"},
		{long: "func init() { n = 9 }"},
	} {
		got, err := repeated([]string{writePackage(t, "", c.longElsewhere), writePackage(t, both+c.quick, c.long)})
		if err != nil || strings.Join(got, " ") != c.want {
			t.Errorf("%+v: got %v, %v", c, got, err)
		}
	}
}
