package server

import (
	"slices"
	"time"

	"exchange/internal/replicaapi"
	"exchange/internal/server/leader"
)

// The loop's part in a read that has to see every write: see httpapi/read_index.go.

// condition is what a goroutine waits for. The loop evaluates it in each turn.
type condition struct {
	holds func() bool
	until int64 // monotonic ns
	met   chan struct{}
}

// awaitOnLoop waits until holds, which runs on the loop, returns true; false: it did not in time.
func (r *Replica) awaitOnLoop(timeout time.Duration, holds func() bool) bool {
	c, met := condition{holds, r.host.monotonic() + int64(timeout), make(chan struct{})}, false
	running := r.do(func() {
		met = holds()
		if !met {
			r.serving.conditions = append(r.serving.conditions, c)
		}
	})
	if met || !running {
		return met
	}
	select {
	case <-c.met:
		return true
	case <-time.After(timeout):
		return false
	}
}

// followConditions ends the waits of awaitOnLoop.
func (r *Replica) followConditions() {
	now := r.host.monotonic()
	r.serving.conditions = slices.DeleteFunc(r.serving.conditions, func(c condition) bool {
		if !c.holds() {
			return now > c.until
		}
		close(c.met)
		return true
	})
}

// ownReadIndex has a majority confirm that this replica leads; nil: it has not in time.
func (r *Replica) ownReadIndex(of leader.Login, timeout time.Duration) *replicaapi.ReadIndex {
	var round uint64
	var confirmed *replicaapi.ReadIndex
	if !r.awaitOnLoop(timeout, func() bool {
		node := r.loop.Node()
		if !r.leader.Active() {
			return true
		}
		if round == 0 {
			round = node.Reconfirm()
		}
		if node.Reconfirmed(round) {
			confirmed = &replicaapi.ReadIndex{Cluster: r.cfg.Cluster, Index: node.Decided().Index, Revoked: r.leader.Revokes(of)}
		}
		return confirmed != nil
	}) {
		return nil
	}
	return confirmed
}

// awaitApplied waits until the entry with the index is applied, and reports whether it was in time.
func (r *Replica) awaitApplied(index uint64, timeout time.Duration) bool {
	return r.awaitOnLoop(timeout, func() bool {
		on := r.loop.Progress()
		return on.HaveState && on.Applied.Index >= index
	})
}
