package replicaapi

import (
	"fmt"
	"time"

	"exchange/book"
	"exchange/internal/schedule"
)

// StateHash is the answer to /v1/hash.
type StateHash struct {
	Cluster string `json:"cluster"`
	Index   uint64 `json:"index"` // of the command
	Hash    string `json:"hash"`
	// Behaviour is the newest version of the rules that the replica's program knows; 0: a program
	// that knows but the first.
	Behaviour int `json:"behaviour"`
	// Wall is the replica's time of day, ns since the Unix epoch; 0: an older program.
	Wall int64 `json:"wall_ns"`
	// Settings are hashes of those that must be equal, by name.
	Settings map[string]string `json:"settings,omitempty"`
	// Tables is what the replica has room for; zero: an older program.
	Tables book.Bounds `json:"tables"`
	// Schedule is that of the replica's file, if the asking replica has another one.
	Schedule *schedule.Plan `json:"schedule,omitempty"`
	// Secret is the replica's proofSecret; empty: an older program.
	Secret string `json:"secret,omitempty"`
}

// FeedHash is the answer to /v1/feed/hash.
type FeedHash struct {
	Session string `json:"session"`
	Number  uint64 `json:"number"`
	Hash    string `json:"hash"` // over messages 1 to number
}

// ReadIndex is the leader's answer.
type ReadIndex struct {
	Cluster string `json:"cluster"`
	Index   uint64 `json:"index"`
	// Revoked tells whether the operator's login that the request has named no longer holds.
	Revoked bool `json:"revoked,omitempty"`
}

func HashText(v uint64) string { return fmt.Sprintf("%016x", v) }

// ClockOffset is how far a clock is ahead that said wall, ns since the Unix epoch, between two
// times.
func ClockOffset(wall int64, asked, answered time.Time) time.Duration {
	return time.Unix(0, wall).Sub(asked.Add(answered.Sub(asked) / 2))
}
