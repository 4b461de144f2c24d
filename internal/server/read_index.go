package server

import (
	"slices"
	"time"

	"exchange/internal/replicaapi"
	"exchange/internal/server/leader"
)

// Some reads must see every write that any replica has acknowledged. httpapi/read_index.go
// describes how that works. This file has the steps that run on the replica's main loop.

// condition is something for which a goroutine waits in awaitOnLoop. The replica's main loop calls
// the field holds in each iteration, and closes the channel met when that function returns true.
type condition struct {
	holds func() bool
	until int64 // the deadline, in monotonic ns
	met   chan struct{}
}

// awaitOnLoop waits until the given function returns true, and reports whether that happened before
// the timeout. The function runs on the replica's main loop, in each iteration.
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

// followConditions wakes the callers of awaitOnLoop whose conditions are true, and drops the
// conditions that have timed out.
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

// ownReadIndex asks a majority to confirm that this replica is still the leader. It then returns
// the index of the last committed entry, and whether the given operator's login is revoked. It
// returns nil if this replica does not lead, or if the confirmation does not come in time.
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

// awaitApplied waits until this replica has applied the entry with the given index. It reports
// whether that happened before the timeout.
func (r *Replica) awaitApplied(index uint64, timeout time.Duration) bool {
	return r.awaitOnLoop(timeout, func() bool {
		on := r.loop.Progress()
		return on.HaveState && on.Applied.Index >= index
	})
}
