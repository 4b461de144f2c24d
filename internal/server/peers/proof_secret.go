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

// proofSecret keys the proofs of passwords in the log (internal/gateway/password.go). It must not
// be in the log, a snapshot or a backup, which have the hashes. Each replica makes one at its first
// start, and keeps it in a file beside the journal's directory. Replicas tell each other theirs
// when they compare their states, and all take the oldest. A lost secret costs one hash for each
// client.
type proofSecret struct {
	path string
	use  func(secret []byte)

	mu   sync.Mutex
	text string // 32 random bytes in hex, and when they were made in ns since the Unix epoch
}

var proofSecretText = regexp.MustCompile(`^[0-9a-f]{64} [0-9]{20}\n$`)

// open reads the file, or makes a secret.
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

// offer takes a secret if it is older than the present one. After an error it is used until the
// replica ends.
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

// warnOfSecret logs that the secret is not in its file.
func (s *Monitor) warnOfSecret(err error) {
	if err != nil {
		s.log.Warn().Err(err).
			Msg("cannot save the secret of password checks, so logons are slower after a restart of all replicas; check dir")
	}
}

// OpenSecret reads this replica's secret from its file, or makes one.
func (s *Monitor) OpenSecret() { s.warnOfSecret(s.secret.open()) }
