package peers

import (
	"os"
	"path/filepath"
	"testing"
)

func TestReplicasAgreeOnOneProofSecret(t *testing.T) {
	used := map[string]string{}
	open := func(path string) *proofSecret {
		p := &proofSecret{path: path, use: func(secret []byte) { used[path] = string(secret) }}
		if err := p.open(); err != nil {
			t.Fatal(err)
		}
		return p
	}
	dir := t.TempDir()
	a, b := open(filepath.Join(dir, "a")), open(filepath.Join(dir, "b"))
	first, second := a.get(), b.get()
	if first[:64] == second[:64] {
		t.Fatal("two replicas made the same secret")
	}
	for _, text := range []string{second, first, "", "0 0\n"} { // an older program sends an empty secret
		if a.offer(text) != nil || b.offer(text) != nil {
			t.Fatal("the secret was not saved")
		}
	}
	agreed := a.get()
	if b.get() != agreed || agreed[64:] > first[64:] || agreed[64:] > second[64:] {
		t.Errorf("%q and %q, of %q and %q", agreed, b.get(), first, second)
	}
	for _, p := range []*proofSecret{a, b} {
		if info, err := os.Stat(p.path); err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("%v, %v", info, err)
		}
		if used[p.path] != agreed || open(p.path).get() != agreed {
			t.Errorf("%s uses another secret, now or after a restart", p.path)
		}
	}
}
