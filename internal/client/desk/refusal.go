package desk

import (
	"errors"
	"io"
	"net"
	"sync"
	"syscall"
)

// refusal keeps the most telling reason why there is no session, and among equals the latest.
type refusal struct {
	mu     sync.Mutex
	reason string
	rank   int
}

// The ranks of reasons.
const (
	nobodyListens = iota // as at every replica that does not lead
	noAnswer             // as to an unknown session
	otherError
	fromExchange
)

func (r *refusal) set(rank int, reason string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if rank >= r.rank {
		r.reason, r.rank = reason, rank
	}
}

// note ranks the error of a connection.
func (r *refusal) note(address string, err error) {
	rank, reason := otherError, err.Error()
	switch {
	case errors.Is(err, syscall.ECONNREFUSED):
		rank = nobodyListens
	case errors.Is(err, syscall.ECONNRESET) || errors.Is(err, io.EOF):
		rank, reason = noAnswer, "it ended the connection without an answer to the logon"
	case errors.Is(err, net.ErrClosed): // The client has closed the connection itself.
		rank, reason = noAnswer, "it has not answered the logon in time"
	}
	r.set(rank, address+": "+reason)
}

func (r *refusal) inBrackets() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.reason == "" {
		return ""
	}
	return " (" + r.reason + ")"
}
