package endtoend

import (
	"strings"
	"testing"
)

// A password that no OUCH login can carry gets no hash.
func TestHashOfAnOUCHPassword(t *testing.T) {
	for password, good := range map[string]bool{"a b": true, "abc ": false, "elevenchars": false, "pässword": false} {
		out, errs, status := run(t, password+"\n", "config", "hash-password", "--ouch")
		if strings.HasPrefix(out, "$argon2id$") != good || (status == 0) != good ||
			strings.Contains(errs, "1 to 10 characters") == good {
			t.Errorf("%q: status %d\n%s%s", password, status, out, errs)
		}
	}
}
