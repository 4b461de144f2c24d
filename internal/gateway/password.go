package gateway

import (
	"crypto/hmac"
	"crypto/sha256"
	"crypto/subtle"
	"net/netip"
	"sync"
	"sync/atomic"

	"exchange/book"
	"exchange/internal/logon"
)

// rememberedLogons is the capacity of the cache of correct passwords. The cache saves a slow hash
// when a client reconnects.
const rememberedLogons = 4096

// passwordHash is a password's hash from the configuration file or from the replicated state.
type passwordHash struct {
	logon.PasswordHash
	// The field stored is true if the hash comes from the replicated state.
	stored bool
}

func parsePasswordHash(text string, stored bool) (passwordHash, error) {
	hash, err := logon.ParsePasswordHash(text)
	return passwordHash{hash, stored}, err
}

// logonChecker checks passwords against their slow argon2id hashes, a few at a time. It caches a
// fast keyed digest of each correct password, so that many clients can reconnect at once without
// waiting for hashes.
//
// A password proof is derived from that digest. An accepted Logon stores the proof in the
// replicated state (book.Market.Proof), so that other replicas can skip the hash too. Someone who
// reads the state or the log must not be able to test guesses against a proof. So a proof always
// depends on a value that is in neither: the argon2id hash if only configuration files have it, and
// otherwise a secret that the replicas share.
type logonChecker struct {
	// The field key is a constant HMAC key, which makes these digests differ from digests for other
	// purposes.
	key [sha256.Size]byte
	// The field secret is nil until SetProofSecret is called.
	secret atomic.Pointer[[]byte]
	// The field addresses lets each client address wait for only one hash at a time, however many
	// logons it sends.
	addresses keyedSemaphore[netip.Addr]

	mu sync.Mutex
	// The field right caches the digests of at most rememberedLogons correct passwords.
	right map[[sha256.Size]byte]struct{}
}

func newLogonChecker() *logonChecker {
	return &logonChecker{
		right: map[[sha256.Size]byte]struct{}{},
		key:   sha256.Sum256([]byte("exchange: proof of a password that was found right")),
	}
}

// digest returns a fast HMAC of the stored hash and the password.
func (c *logonChecker) digest(h *passwordHash, password []byte) [sha256.Size]byte {
	mac := hmac.New(sha256.New, c.key[:])
	mac.Write(h.Sum)
	mac.Write(password)
	return [sha256.Size]byte(mac.Sum(nil))
}

// SetProofSecret sets the secret from which password proofs are derived. Proofs that were made with
// another secret stop matching, so their passwords may have to be hashed again. Any goroutine may
// call it.
func (d *Directory) SetProofSecret(secret []byte) { d.checker.secret.Store(&secret) }

// proof derives the password proof for a Logon command from a digest. If the password's hash is in
// the replicated state, the proof also depends on the replicas' secret.
func (c *logonChecker) proof(h *passwordHash, digest [sha256.Size]byte) book.ClientID {
	if secret := c.secret.Load(); h.stored && secret != nil {
		mac := hmac.New(sha256.New, *secret)
		mac.Write(digest[:])
		mac.Sum(digest[:0])
	}
	return proofOf(digest)
}

// proofOf truncates a digest so that it fits into the ClientID field of a Logon command.
func proofOf(digest [sha256.Size]byte) (proof book.ClientID) {
	proof[0] = 1 // The book treats an id whose first byte is 0 as empty.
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

// check reports whether any of the spellings of a password matches the hash, and returns the
// password proof. It skips the slow hash if the password is cached or matches last, which is the
// proof of the session's previous logon.
func (c *logonChecker) check(h *passwordHash, last book.ClientID, from netip.Addr,
	spellings ...[]byte) (proof book.ClientID, right bool) {
	for _, password := range spellings {
		digest := c.digest(h, password)
		// The previous proof may date from when only the configuration file had the hash.
		proof, ofFile := c.proof(h, digest), proofOf(digest)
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
