package logon

import (
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"

	"golang.org/x/crypto/argon2"
)

// HashCost is the cost of one check of a password: memory in KiB and passes over it.
type HashCost struct{ Memory, Passes uint32 }

// The costs of hashes made here. DefaultHashCost is for passwords that people or files keep;
// PassingHashCost for those of a run that no one has to remember.
var (
	DefaultHashCost = HashCost{Memory: 19 << 10, Passes: 2}
	PassingHashCost = HashCost{Memory: 1 << 10, Passes: 1}
)

// Bounds of a hash from a configuration, which limit the cost of a check.
const (
	maxHashMemory = 256 << 10 // KiB
	maxHashPasses = 16
	hashLen       = 32
	saltLen       = 16
)

// HashPassword returns the argon2id hash of a password, with a salt of its own, in the usual text
// form.
func HashPassword(password string, cost HashCost) string {
	salt := make([]byte, saltLen)
	_, _ = rand.Read(salt) // never fails
	h := PasswordHash{Cost: cost, Salt: salt}
	return h.text(h.Of([]byte(password)))
}

// PasswordHash is a parsed hash from a configuration or from the state.
type PasswordHash struct {
	Cost HashCost
	Salt []byte
	Sum  []byte
}

// Of computes the sum of a password with the salt and the cost of h.
func (h *PasswordHash) Of(password []byte) []byte {
	return argon2.IDKey(password, h.Salt, h.Cost.Passes, h.Cost.Memory, 1, hashLen)
}

func (h *PasswordHash) text(sum []byte) string {
	b64 := base64.RawStdEncoding
	return fmt.Sprintf("$argon2id$v=%d$m=%d,t=%d,p=1$%s$%s", argon2.Version, h.Cost.Memory, h.Cost.Passes,
		b64.EncodeToString(h.Salt), b64.EncodeToString(sum))
}

var errPasswordHash = errors.New("not an argon2id hash; `exchange config hash-password` makes one")

// ParsePasswordHash reads a text that HashPassword has made.
func ParsePasswordHash(text string) (h PasswordHash, err error) {
	parts := strings.Split(text, "$")
	var version int
	if len(parts) != 6 || parts[0] != "" || parts[1] != "argon2id" {
		return h, errPasswordHash
	}
	if n, err := fmt.Sscanf(parts[2], "v=%d", &version); n != 1 || err != nil || version != argon2.Version {
		return h, errPasswordHash
	}
	if n, err := fmt.Sscanf(parts[3], "m=%d,t=%d,p=1", &h.Cost.Memory, &h.Cost.Passes); n != 2 || err != nil ||
		!strings.HasSuffix(parts[3], ",p=1") {
		return h, errPasswordHash
	}
	b64 := base64.RawStdEncoding
	salt, err1 := b64.DecodeString(parts[4])
	sum, err2 := b64.DecodeString(parts[5])
	switch {
	case err1 != nil || err2 != nil || len(salt) < 8 || len(sum) != hashLen:
		return h, errPasswordHash
	case h.Cost.Memory < 8 || h.Cost.Memory > maxHashMemory || h.Cost.Passes < 1 || h.Cost.Passes > maxHashPasses:
		return h, fmt.Errorf("m=%d, t=%d: memory must lie in 8..%d KiB and passes in 1..%d", h.Cost.Memory,
			h.Cost.Passes, maxHashMemory, maxHashPasses)
	}
	h.Salt, h.Sum = salt, sum
	return h, nil
}
