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

// hashPatience is how long an idle process may take for one KiB and pass: some ten times what it
// takes on a free processor.
const hashPatience = 10 * time.Microsecond

// hasher computes the hashes of logons. Each keeps a processor for some ten milliseconds, and
// orders that are woken on that one wait. So only a few are computed at a time, and while wrong
// passwords come, in an idle process.
type hasher struct {
	places chan struct{}
	// lastWrong is when a password was wrong; nil: never.
	lastWrong atomic.Pointer[time.Time]
	// worker is nil if all hashes are computed here.
	worker *idle.Worker[hashQuestion, []byte]
}

// hashing is for all ports of this process.
var hashing = hasher{places: make(chan struct{}, min(max(runtime.GOMAXPROCS(0)/4, 1), 4))}

type hashQuestion struct {
	Password, Salt []byte
	Cost           logon.HashCost
}

// HashGuessesWith names the program that calls ServeHashes, before any port is open.
func HashGuessesWith(command ...string) {
	hashing.worker = &idle.Worker[hashQuestion, []byte]{Command: command}
}

// ServeHashes is the idle process.
func ServeHashes(in io.Reader, out io.Writer) error {
	return idle.Serve(in, out, func(q hashQuestion) []byte {
		return (&logon.PasswordHash{Cost: q.Cost, Salt: q.Salt}).Of(q.Password)
	})
}

// matches tells whether the hash was made of the password.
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
	if last := s.lastWrong.Load(); s.worker != nil && last != nil && time.Since(*last) < failuresForgotten {
		patience := time.Duration(h.Cost.Memory*h.Cost.Passes) * hashPatience
		// A copy: Ask may return before the password is sent.
		if sum, err := s.worker.Ask(hashQuestion{bytes.Clone(password), h.Salt, h.Cost}, patience); err == nil {
			return sum
		}
	}
	return h.Of(password)
}
