package server

import (
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"time"

	"exchange/internal/replicaapi"
	"exchange/internal/server/leader"

	"github.com/valyala/fasthttp"
)

// A read has to see every write that any replica has answered, and must leave nothing in the log:
//
//  1. The leader has a majority confirm that it still leads (consensus.Node.Reconfirm). The index
//     of its last decided entry is then the read index.
//  2. Another replica asks the leader for the read index over HTTP.
//  3. The replica waits until it has applied that entry.

// readIndexTimeout bounds each of the three steps.
const readIndexTimeout = time.Second

var (
	errNoReadIndex = errors.New("no leader has confirmed its majority")
	// errOldLeader says that the leader's program has no route for read indexes.
	errOldLeader = errors.New("the leader runs an older program")
)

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
		if met = holds(); !met {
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

// ownReadIndex takes step 1.
func (r *Replica) ownReadIndex(of leader.Login, timeout time.Duration) (replicaapi.ReadIndex, error) {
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
	}) || confirmed == nil {
		return replicaapi.ReadIndex{}, errNoReadIndex
	}
	return *confirmed, nil
}

// readIndex takes step 1 or step 2, with the leader that this replica knows.
func (h *httpServer) readIndex(of leader.Login, timeout time.Duration) (a replicaapi.ReadIndex, err error) {
	id := h.r.leaderID()
	leader, known := h.r.cfg.Member(id)
	switch {
	case !known:
		return a, errNoReadIndex
	case id == h.r.cfg.ID:
		return h.r.ownReadIndex(of, timeout)
	}
	path := replicaapi.ReadIndexPath
	if of.Name != "" {
		path += fmt.Sprintf("?operator=%s&credentials=%d", url.QueryEscape(of.Name), of.Credentials)
	}
	switch status, err := h.members.Get(h.r.cfg.Inner(leader), path, timeout, &a); {
	case status == fasthttp.StatusNotFound:
		return a, errOldLeader
	case err != nil || a.Cluster != h.r.cfg.Cluster:
		return a, errNoReadIndex
	}
	return a, nil
}

// leaderID is the replica that leads as far as this one knows; 0: none.
func (r *Replica) leaderID() int {
	if s := r.status.Load(); s != nil {
		return s.Leader
	}
	return 0
}

// answerReadIndex is the leader's side of step 2.
func (h *httpServer) answerReadIndex(c *fasthttp.RequestCtx) {
	of := leader.Login{Name: string(c.QueryArgs().Peek("operator"))}
	of.Credentials, _ = strconv.ParseUint(string(c.QueryArgs().Peek("credentials")), 10, 64) // 0 matches none
	a, err := h.r.ownReadIndex(of, readIndexTimeout)
	if err != nil {
		c.Error(err.Error(), fasthttp.StatusServiceUnavailable)
		return
	}
	answer(c, a)
}

// catchUp takes all three steps, and tells whether it could.
func (h *httpServer) catchUp() bool {
	r := h.r
	a, err := h.readIndex(leader.Login{}, readIndexTimeout)
	return err == nil && r.awaitOnLoop(readIndexTimeout, func() bool {
		on := r.loop.Progress()
		return on.HaveState && on.Applied.Index >= a.Index
	})
}
