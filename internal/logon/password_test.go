package logon

import (
	"strings"
	"testing"
)

func TestPasswordHashesAreSaltedAndChecked(t *testing.T) {
	text := HashPassword("open sesame", PassingHashCost)
	if _, err := ParsePasswordHash(text); err != nil {
		t.Fatal(err)
	}
	if text == HashPassword("open sesame", PassingHashCost) {
		t.Error("two hashes have one salt")
	}
	for _, bad := range []string{"", "open sesame", strings.Replace(text, "argon2id", "argon2i", 1), strings.Replace(text, "m=1024", "m=99999999", 1), text[:len(text)-4],
		strings.Replace(text, ",p=1", ",p=4", 1), strings.Replace(text, "v=19", "v=16", 1)} {
		if _, err := ParsePasswordHash(bad); err == nil {
			t.Errorf("%q is taken", bad)
		}
	}
	if _, err := ParsePasswordHash("secret-word"); err == nil || strings.Contains(err.Error(), "secret") {
		t.Errorf("a password in the place of its hash: %v", err)
	}
}
