package gateway

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"

	"golang.org/x/crypto/argon2"

	"exchange/book"
)

// HashCost is what one check of a password costs: memory in KiB and passes over it.
type HashCost struct{ Memory, Passes uint32 }

// The costs of hashes made here. DefaultHashCost is for passwords that people or files keep;
// PassingHashCost for those of a run that no one has to remember.
var (
	DefaultHashCost = HashCost{Memory: 19 << 10, Passes: 2}
	PassingHashCost = HashCost{Memory: 1 << 10, Passes: 1}
)

// Bounds of a hash from a configuration: what a check may cost at most.
const (
	maxHashMemory = 256 << 10 // KiB
	maxHashPasses = 16
	hashLen       = 32
	saltLen       = 16
	// rememberedLogons bounds the credentials known to be right, so that a session that comes back
	// does not pay again.
	rememberedLogons = 4096
)

// HashPassword gives the argon2id hash of a password, with a salt of its own, in the usual text
// form.
func HashPassword(password string, cost HashCost) string {
	salt := make([]byte, saltLen)
	_, _ = rand.Read(salt) // never fails
	h := passwordHash{cost: cost, salt: salt}
	return h.text(h.of([]byte(password)))
}

// passwordHash is a hash from a configuration or from the state.
type passwordHash struct {
	cost   HashCost
	salt   []byte
	sum    []byte
	stored bool // it is in the state
}

func (h *passwordHash) of(password []byte) []byte {
	return argon2.IDKey(password, h.salt, h.cost.Passes, h.cost.Memory, 1, hashLen)
}

func (h *passwordHash) text(sum []byte) string {
	b64 := base64.RawStdEncoding
	return fmt.Sprintf("$argon2id$v=%d$m=%d,t=%d,p=1$%s$%s", argon2.Version, h.cost.Memory, h.cost.Passes,
		b64.EncodeToString(h.salt), b64.EncodeToString(sum))
}

var errPasswordHash = errors.New("not an argon2id hash; `exchange config hash-password` makes one")

// parsePasswordHash reads what HashPassword wrote.
func parsePasswordHash(text string) (h passwordHash, err error) {
	parts := strings.Split(text, "$")
	var version int
	if len(parts) != 6 || parts[0] != "" || parts[1] != "argon2id" {
		return h, errPasswordHash
	}
	if n, err := fmt.Sscanf(parts[2], "v=%d", &version); n != 1 || err != nil || version != argon2.Version {
		return h, errPasswordHash
	}
	if n, err := fmt.Sscanf(parts[3], "m=%d,t=%d,p=1", &h.cost.Memory, &h.cost.Passes); n != 2 || err != nil ||
		!strings.HasSuffix(parts[3], ",p=1") {
		return h, errPasswordHash
	}
	b64 := base64.RawStdEncoding
	salt, err1 := b64.DecodeString(parts[4])
	sum, err2 := b64.DecodeString(parts[5])
	switch {
	case err1 != nil || err2 != nil || len(salt) < 8 || len(sum) != hashLen:
		return h, errPasswordHash
	case h.cost.Memory < 8 || h.cost.Memory > maxHashMemory || h.cost.Passes < 1 || h.cost.Passes > maxHashPasses:
		return h, fmt.Errorf("m=%d, t=%d: memory must lie in 8..%d KiB and passes in 1..%d", h.cost.Memory,
			h.cost.Passes, maxHashMemory, maxHashPasses)
	}
	h.salt, h.sum = salt, sum
	return h, nil
}

// logonChecker checks passwords against hashes, a few at a time. What was right once is known by
// its proof, a keyed digest, so that after a cut all clients come back without waiting for each
// other's hashes.
//
// A new leader knows them too: an accepted Logon brings the proof into the replicated state
// (book.Market.Proof). Whoever has the state or the log must not be able to try passwords against
// a proof, which is much faster than against the hash. So a proof always depends on something that
// they lack: on the argon2id hash while only configurations have it, and otherwise on a secret of
// the replicas.
type logonChecker struct {
	key    [sha256.Size]byte      // the same everywhere: it sets proofs apart from all other digests
	secret atomic.Pointer[[]byte] // nil: none was set
	// An address has one place in the queue for hashing, however many logons it sends.
	addresses turns[netip.Addr]

	mu    sync.Mutex
	right map[[sha256.Size]byte]struct{} // at most rememberedLogons
}

func newLogonChecker() *logonChecker {
	return &logonChecker{
		right: map[[sha256.Size]byte]struct{}{},
		key:   sha256.Sum256([]byte("exchange: proof of a password that was found right")),
	}
}

// digest of a password.
func (c *logonChecker) digest(h *passwordHash, password []byte) [sha256.Size]byte {
	mac := hmac.New(sha256.New, c.key[:])
	mac.Write(h.sum)
	mac.Write(password)
	return [sha256.Size]byte(mac.Sum(nil))
}

// SetProofSecret sets the secret of the proofs. Those that were made with another one no longer
// count: their passwords are hashed again. Any goroutine may call it.
func (d *Directory) SetProofSecret(secret []byte) { d.checker.secret.Store(&secret) }

// proof is what a Logon carries of a password's digest.
func (c *logonChecker) proof(h *passwordHash, digest [sha256.Size]byte) book.ClientID {
	if secret := c.secret.Load(); h.stored && secret != nil {
		mac := hmac.New(sha256.New, *secret)
		mac.Write(digest[:])
		mac.Sum(digest[:0])
	}
	return proofOf(digest)
}

// proofOf is as much of a digest as a Logon carries.
func proofOf(digest [sha256.Size]byte) (proof book.ClientID) {
	proof[0] = 1 // the book takes an id that begins with 0 for none
	copy(proof[1:], digest[:])
	return proof
}

func (c *logonChecker) knows(digest [sha256.Size]byte) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	_, known := c.right[digest]
	return known
}

func (c *logonChecker) remember(digest [sha256.Size]byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.right) >= rememberedLogons {
		clear(c.right)
	}
	c.right[digest] = struct{}{}
}

// check tells whether the hash was made of one of a password's spellings, and gives the proof of
// that. last is the proof of the session's last logon at an earlier leader.
func (c *logonChecker) check(h *passwordHash, last book.ClientID, from netip.Addr,
	spellings ...[]byte) (proof book.ClientID, right bool) {
	for _, password := range spellings {
		digest := c.digest(h, password)
		proof, ofFile := c.proof(h, digest), proofOf(digest) // the hash may have entered the state since
		if subtle.ConstantTimeCompare(proof[:], last[:])|subtle.ConstantTimeCompare(ofFile[:], last[:]) == 1 ||
			c.knows(digest) {
			return proof, true
		}
	}
	defer c.addresses.take(from, 1)()
	for _, password := range spellings {
		if hashing.matches(h, password) {
			digest := c.digest(h, password)
			c.remember(digest)
			return c.proof(h, digest), true
		}
	}
	return book.ClientID{}, false
}
