package config

import (
	"strings"
	"testing"
)

// leastFile has only the keys without which a replica cannot start.
const leastFile = "members = [{id=1, fix='127.0.0.1:9101', itch='127.0.0.1:9121', " +
	"http='127.0.0.1:9151'}]\n"

func TestUnsetKeysAreSafe(t *testing.T) {
	c, err := Load(write(t, leastFile))
	if err != nil {
		t.Fatal(err)
	}
	if c.Durability != "disk" || c.Gateway.Serve != "all" {
		t.Errorf("durability %q, gateway.serve %q", c.Durability, c.Gateway.Serve)
	}
	if c.HasReferenceData() || len(c.Operators) > 0 {
		t.Errorf("the file inherits %v, %v and %v", c.FIXSessions, c.OUCHAccounts, c.Operators)
	}
}

func TestRemovedKeys(t *testing.T) {
	for line, says := range map[string]string{
		"strict = true":            "",
		"strict = false":           "line 1: strict = false is no longer supported: empty replicas",
		"file_founds_only = true":  "",
		"file_founds_only = false": "exchange admin apply",
		"plain_book = 0":           "",
		"strict = [true]":          "no longer supported",
		"gateway.strict = true":    `unknown key "gateway.strict"`,
	} {
		_, err := Load(write(t, line+"\n"+leastFile))
		if (err == nil) != (says == "") || err != nil && !strings.Contains(err.Error(), says) {
			t.Errorf("%s: %v, want %q", line, err, says)
		}
	}
}

// A host that joins may have its settings from a member of the last release.
func TestRemovedKeysInTheClustersSettings(t *testing.T) {
	own := []byte("id = 1\n")
	f := readConfigFile(own, []byte("strict = true\nfile_founds_only = true\nspin = 'park'\n"))
	if len(f.problems) > 0 || f.config.Spin != "park" {
		t.Errorf("%v, spin %q", f.problems, f.config.Spin)
	}
	if f = readConfigFile(own, []byte("strict = true\nnewer = 1\n")); len(f.problems) != 1 {
		t.Errorf("with an unknown key: %v", f.problems)
	}
}
