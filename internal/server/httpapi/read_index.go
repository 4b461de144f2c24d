package httpapi

import (
	"errors"
	"fmt"
	"net/url"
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

// readIndex takes step 1 or step 2, with the leader that this replica knows.
func (h *Server) readIndex(of leader.Login, timeout time.Duration) (a replicaapi.ReadIndex, err error) {
	id := h.r.leaderID()
	member, known := h.r.Config.Member(id)
	switch {
	case !known:
		return a, errNoReadIndex
	case id == h.r.Config.ID:
		return h.r.ownReadIndex(of, timeout)
	}
	path := replicaapi.ReadIndexPath
	if of.Name != "" {
		path += fmt.Sprintf("?operator=%s&credentials=%d", url.QueryEscape(of.Name), of.Credentials)
	}
	switch status, err := h.members.Get(h.r.Config.Inner(member), path, timeout, &a); {
	case status == fasthttp.StatusNotFound:
		return a, errOldLeader
	case err != nil || a.Cluster != h.r.Config.Cluster:
		return a, errNoReadIndex
	}
	return a, nil
}

// leaderID is the replica that leads as far as this one knows; 0: none.
func (r *Replica) leaderID() int {
	if s := r.Status(); s != nil {
		return s.Leader
	}
	return 0
}

// answerReadIndex is the leader's side of step 2.
func (h *Server) answerReadIndex(c *fasthttp.RequestCtx) {
	of := leader.Login{Name: string(c.QueryArgs().Peek("operator"))}
	of.Credentials, _ = strconv.ParseUint(string(c.QueryArgs().Peek("credentials")), 10, 64) // 0 matches none
	a, err := h.r.ownReadIndex(of, readIndexTimeout)
	if err != nil {
		c.Error(err.Error(), fasthttp.StatusServiceUnavailable)
		return
	}
	answer(c, a)
}

// ownReadIndex takes step 1.
func (r *Replica) ownReadIndex(of leader.Login, timeout time.Duration) (replicaapi.ReadIndex, error) {
	if confirmed := r.ReadIndex(of, timeout); confirmed != nil {
		return *confirmed, nil
	}
	return replicaapi.ReadIndex{}, errNoReadIndex
}

// CatchUp takes all three steps, and reports whether it could.
func (h *Server) CatchUp() bool {
	a, err := h.readIndex(leader.Login{}, readIndexTimeout)
	return err == nil && h.r.AwaitApplied(a.Index, readIndexTimeout)
}

// lagsBehindLeader takes all three steps too, and reports whether the last one has failed. Without
// an answer of the leader, the replica's own state is the newest that it knows of.
func (h *Server) lagsBehindLeader() bool {
	a, err := h.readIndex(leader.Login{}, readIndexTimeout)
	return err == nil && !h.r.AwaitApplied(a.Index, readIndexTimeout)
}
