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
	// ClusterVersion is the newest rules version that the replica's program knows; 0: it knows only
	// the first one.
	ClusterVersion int `json:"behaviour"`
	// Wall is the replica's time of day, ns since the Unix epoch.
	Wall int64 `json:"wall_ns"`
	// Kept is that of ClockStatus.
	Kept int64 `json:"kept_ns,omitempty"`
	// Settings are hashes of those that must be equal, by name.
	Settings map[string]string `json:"settings,omitempty"`
	// Tables are the sizes of the replica's tables.
	Tables book.Bounds `json:"tables"`
	// LacksRoom is true if the replica's disk has less than records.keep_free_bytes free.
	LacksRoom bool `json:"lacks_room,omitempty"`
	// MakesStatements is true while the replica cannot answer all REST lists yet, after its start.
	MakesStatements bool `json:"makes_statements,omitempty"`
	// Schedule is that of the replica's file, if the asking replica has another one.
	Schedule *schedule.Plan `json:"schedule,omitempty"`
	// Secret is the replica's secret for proofs of logons.
	Secret string `json:"secret,omitempty"`
	// History is when the history of the command began, ns since the Unix epoch. 0: it is the first
	// one.
	History int64 `json:"history_ns"`
	// EpochID identifies the epoch that the replica runs in. It is 0 between two epochs.
	EpochID uint64 `json:"epoch_id"`
	// Bridges has the latest report that the replica knows about each NATS stream.
	Bridges []BridgeReport `json:"bridges,omitempty"`
}

// FeedHash is the answer to /v1/feed/hash.
type FeedHash struct {
	Session string `json:"session"`
	Number  uint64 `json:"number"`
	Hash    string `json:"hash"` // over messages 1 to number
}

// ReadIndex is the leader's answer to /v1/read-index.
type ReadIndex struct {
	Cluster string `json:"cluster"`
	Index   uint64 `json:"index"`
	// Revoked reports whether the operator's login that the request has named no longer holds.
	Revoked bool `json:"revoked,omitempty"`
}

// HashText returns a hash as the answers have it.
func HashText(v uint64) string { return fmt.Sprintf("%016x", v) }

// ClockOffset returns how far a replica's clock is ahead. wall is the time in its answer, ns since
// the Unix epoch.
func ClockOffset(wall int64, asked, answered time.Time) time.Duration {
	return time.Unix(0, wall).Sub(asked.Add(answered.Sub(asked) / 2))
}
