package peers

import (
	"crypto/rand"
	"fmt"
	"io"
	"os"
	"regexp"
	"sync"
	"syscall"
	"time"
)

// proofSecret is the key for the proofs of passwords. A proof is a keyed digest in the log that
// shows that a password was checked, so that other replicas need not compute the slow password hash
// again (internal/gateway/password.go).
//
// The key must not be in the log, a snapshot or a backup, because an attacker with the key could
// test passwords quickly against the proofs there. Each replica creates a key at its first start,
// and keeps it in a file outside the journal's directory. The replicas exchange their keys when
// they compare states, and all adopt the oldest key. If the key is lost, each client's password is
// hashed once more.
type proofSecret struct {
	path string
	use  func(secret []byte)

	mu   sync.Mutex
	text string // 32 random bytes in hex, and their creation time in ns since the Unix epoch
}

var proofSecretText = regexp.MustCompile(`^[0-9a-f]{64} [0-9]{20}\n$`)

// open reads the secret from its file. If the file has no valid secret, open creates one.
func (p *proofSecret) open() error {
	if f, err := os.OpenFile(p.path, os.O_RDONLY|syscall.O_NOFOLLOW, 0); err == nil {
		defer f.Close()
		if text, _ := io.ReadAll(io.LimitReader(f, 128)); proofSecretText.Match(text) {
			p.text = string(text)
			p.use(text)
			return nil
		}
	}
	random := make([]byte, 32)
	_, _ = rand.Read(random) // never fails
	return p.offer(fmt.Sprintf("%x %020d\n", random, max(time.Now().UnixNano(), 0)))
}

// offer adopts and saves a valid secret if this replica has none, or has one that was created
// later. All replicas thus end up with the oldest secret. If saving fails, offer returns the error,
// and the secret is still used until the replica stops.
func (p *proofSecret) offer(text string) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	age := func(s string) string { return s[64:] + s }
	if !proofSecretText.MatchString(text) || p.text != "" && age(p.text) <= age(text) {
		return nil
	}
	p.text = text
	p.use([]byte(text))
	f, err := os.OpenFile(p.path, os.O_CREATE|os.O_WRONLY|os.O_TRUNC|syscall.O_NOFOLLOW, 0o600)
	if err == nil {
		defer f.Close()
		_, err = f.WriteString(text)
	}
	return err
}

func (p *proofSecret) get() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.text
}

// warnOfSecret logs that the secret could not be saved, if err is not nil.
func (s *Monitor) warnOfSecret(err error) {
	if err != nil {
		s.log.Warn().Err(err).
			Msg("cannot save the secret of password checks, so logons are slower after a restart of all replicas; check dir")
	}
}

// OpenSecret reads this replica's key for the proofs of passwords from its file, or creates the
// key.
func (s *Monitor) OpenSecret() { s.warnOfSecret(s.secret.open()) }
