// Package handshake has the time limits for the first messages of a connection.
//
// A handshake needs several answers from the peer's process, and on an overloaded host each answer
// can take a second or more. If every attempt ended at a short limit, the next attempt would begin
// again, and two healthy processes would never connect. So the rules are:
//
//   - A server gives a handshake the time Limit. It must not let silent connections keep others
//     out meanwhile (see package connlimit).
//   - A client tries again, or elsewhere, after a short time, because the peer may be frozen. But
//     it lets the late handshake continue, or gives the next attempt more time (Longer).
package handshake

import "time"

const (
	// Short is how long a client waits for a handshake before it makes another attempt.
	Short = 2 * time.Second
	// Limit is how long a handshake may take at most.
	Limit = 30 * time.Second
)

// Longer returns the timeout for the attempt after one that has timed out.
func Longer(timeout time.Duration) time.Duration { return min(2*timeout, Limit) }
