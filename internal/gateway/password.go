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

// rememberedLogons bounds the credentials known to be right, so that a session that comes back does
// not pay again.
const rememberedLogons = 4096

// passwordHash is a hash from a configuration or from the state.
type passwordHash struct {
	logon.PasswordHash
	stored bool // it is in the state
}

func parsePasswordHash(text string, stored bool) (passwordHash, error) {
	hash, err := logon.ParsePasswordHash(text)
	return passwordHash{hash, stored}, err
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
	mac.Write(h.Sum)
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
