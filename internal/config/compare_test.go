package config

import (
	"maps"
	"os"
	"strings"
	"testing"

	"github.com/pelletier/go-toml/v2"
)

// Replicas of two versions compare these hashes during an upgrade. These are of version 0.1.0.
func TestHashesOfSettingsStayTheSame(t *testing.T) {
	c := Default()
	c.Durability = "memory"
	want := map[string]string{
		"day":           "fa5a95044077f212",
		"durability":    "810392ff0198eca9",
		"fix_sessions":  "21aa92833305e328",
		"instruments":   "c06cbf17af0533bc",
		"ouch_accounts": "11d1dbb2a58d6f82",
		"participants":  "118ebd8f553d0b13",
	}
	if got := c.SharedSettings(); !maps.Equal(got, want) {
		t.Errorf("%v, want %v; see SharedSettings", got, want)
	}
}

// These hashes are those of 08eee3a9, for settings that are written only if they are set.
func TestHashesOfOptionalSettingsStayTheSame(t *testing.T) {
	want := map[string]string{
		"day":           "cacabc0f819a564f",
		"durability":    "7c80e86a4aa44958",
		"fix_sessions":  "37d615df19e6551c",
		"instruments":   "b668d37c458305de",
		"ouch_accounts": "04486b18a22996d5",
		"participants":  "57d7ebe7d9e434d7",
	}
	if got := allHashedKeys(t).SharedSettings(); !maps.Equal(got, want) {
		t.Errorf("%v, want %v; see SharedSettings", got, want)
	}
}

func allHashedKeys(t *testing.T) *Config {
	c := new(Config)
	text, err := os.ReadFile("testdata/hashed.toml")
	if err == nil {
		err = toml.Unmarshal(text, c)
	}
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestHelpIsNotHashed(t *testing.T) {
	text, err := allHashedKeys(t).Encode()
	if err != nil {
		t.Fatal(err)
	}
	var without, edited []byte
	for line := range strings.Lines(string(text)) {
		if line[0] != '#' || line == emptyJournalDir || line == defaultBatchComment {
			without = append(without, line...)
			edited = append(edited, "# Other help,\n# key = in two lines.\n"+line...)
		}
	}
	want := string(withHashedComments(text))
	if len(without) == len(text) || string(withHashedComments(without)) != want || string(withHashedComments(edited)) != want {
		t.Error("the hashed text depends on the help")
	}
}
