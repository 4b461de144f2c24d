package gateway

import (
	"net/netip"
	"testing"

	"exchange/book"
	"exchange/internal/logon"
)

// With the hash in the state, the proof beside it must not let anybody try passwords quickly.
func TestProofOfAStoredHashNeedsTheSecret(t *testing.T) {
	password := []byte("secret-word")
	inFile, _ := parsePasswordHash(logon.HashPassword(string(password), logon.PassingHashCost), false)
	stored := inFile
	stored.stored = true
	prove := func(secret string, h *passwordHash, last book.ClientID) book.ClientID {
		d := Directory{checker: newLogonChecker()}
		d.SetProofSecret([]byte(secret))
		proof, right := d.checker.check(h, last, netip.Addr{}, password)
		if _, wrong := d.checker.check(h, proof, netip.Addr{}, []byte("another")); !right || wrong {
			t.Fatalf("the right password passes: %v; a wrong one: %v", right, wrong)
		}
		return proof
	}
	none := book.ClientID{}
	ofFile, ofState := prove("a", &inFile, none), prove("a", &stored, none)
	if prove("b", &inFile, none) != ofFile {
		t.Error("a file's hash has a proof that an older program does not know")
	}
	if ofState == ofFile || prove("b", &stored, ofState) == ofState {
		t.Error("the proof does not depend on the secret")
	}
	stored.Cost.Passes++ // hashing fails now: only a proof lets the password pass
	if prove("a", &stored, ofState) != ofState || prove("a", &stored, ofFile) != ofState {
		t.Error("the next leader makes another proof")
	}
}
