package gateway

import (
	"bytes"
	"crypto/subtle"
	"io"
	"runtime"
	"sync/atomic"
	"time"

	"exchange/internal/gateway/idle"
	"exchange/internal/logon"
)

// hashTimeoutPerKiB is how long the low-priority process may take for each KiB and pass of an
// Argon2 hash. It is about ten times what a free processor needs.
const hashTimeoutPerKiB = 10 * time.Microsecond

// hasher computes password hashes. A hash occupies a processor for tens of milliseconds, and delays
// orders that need that processor. So hasher computes only a few hashes at a time. After a wrong
// password, it moves the work to a low-priority process (package idle) for a minute.
type hasher struct {
	places chan struct{}
	// lastWrong is the time of the latest wrong password, or nil if there has been none.
	lastWrong atomic.Pointer[time.Time]
	// The field worker is the low-priority process. If it is nil, this process computes all hashes.
	worker *idle.Worker[hashRequest, []byte]
}

// hashing is the hasher that all ports of this process share.
var hashing = hasher{places: make(chan struct{}, min(max(runtime.GOMAXPROCS(0)/4, 1), 4))}

type hashRequest struct {
	Password, Salt []byte
	Cost           logon.HashCost
}

// HashGuessesWith sets the command that starts the low-priority process for password hashes. That
// command must call ServeHashes. Call HashGuessesWith before any port is open.
func HashGuessesWith(command ...string) {
	hashing.worker = &idle.Worker[hashRequest, []byte]{Command: command}
}

// ServeHashes is the main function of the low-priority process. It answers requests for password
// hashes until its input ends.
func ServeHashes(in io.Reader, out io.Writer) error {
	return idle.Serve(in, out, func(q hashRequest) []byte {
		return (&logon.PasswordHash{Cost: q.Cost, Salt: q.Salt}).Of(q.Password)
	})
}

// matches reports whether h is the hash of the password.
func (s *hasher) matches(h *passwordHash, password []byte) bool {
	s.places <- struct{}{}
	defer func() { <-s.places }()
	right := subtle.ConstantTimeCompare(s.sum(h, password), h.Sum) == 1
	if !right {
		s.lastWrong.Store(new(time.Now()))
	}
	return right
}

func (s *hasher) sum(h *passwordHash, password []byte) []byte {
	if last := s.lastWrong.Load(); s.worker != nil && last != nil && time.Since(*last) < failureExpiry {
		timeout := time.Duration(h.Cost.Memory*h.Cost.Passes) * hashTimeoutPerKiB
		// The password is copied because Ask may time out and return before it has been sent.
		if sum, err := s.worker.Ask(hashRequest{bytes.Clone(password), h.Salt, h.Cost}, timeout); err == nil {
			return sum
		}
	}
	return h.Of(password)
}
