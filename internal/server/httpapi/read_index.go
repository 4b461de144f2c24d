package httpapi

import (
	"errors"
	"fmt"
	"net/url"
	"strconv"
	"time"

	"exchange/internal/config"
	"exchange/internal/replicaapi"
	"exchange/internal/server/leader"

	"github.com/valyala/fasthttp"
)

// Some reads must see every write that any replica has acknowledged, without adding an entry to the
// log. They take three steps:
//
//  1. The leader asks a majority to confirm that it is still the leader (consensus.Node.Reconfirm).
//     The index of its last committed entry is then the read index.
//  2. A follower gets the read index from the leader over HTTP.
//  3. The replica waits until it has applied the entry with that index.

// readIndexTimeout is the timeout for getting the read index, and also for applying the entries up
// to it.
const readIndexTimeout = time.Second

var (
	errNoReadIndex = errors.New("no leader has confirmed its majority")
	errBehind      = errors.New("this replica has not applied all committed entries")
)

// readIndex gets the read index from the leader, which may be this replica. That is the index up to
// which a replica must apply the log for a read to be up to date. The answer also says whether the
// given operator's login is revoked.
//
// If the leader changes meanwhile, readIndex asks the new leader.
func (h *Server) readIndex(of leader.Login, timeout time.Duration) (replicaapi.ReadIndex, error) {
	for until := time.Now().Add(timeout); timeout > 0; timeout = time.Until(until) {
		id := h.r.leaderID()
		member, known := h.r.Config.Member(id)
		if !known {
			break
		}
		if id == h.r.Config.ID {
			return h.r.ownReadIndex(of, timeout)
		}
		if a, err := h.readIndexWhileLeading(member, of, timeout); !errors.Is(err, replicaapi.ErrLeaderChanged) {
			return a, err
		}
	}
	return replicaapi.ReadIndex{}, errNoReadIndex
}

// readIndexWhileLeading is askReadIndex, but returns replicaapi.ErrLeaderChanged as soon as the
// member no longer leads. The request changes nothing, so it is left to time out.
func (h *Server) readIndexWhileLeading(member config.Member, of leader.Login,
	timeout time.Duration) (replicaapi.ReadIndex, error) {
	ctx, stop := h.whileLeading(member.ID, 0)
	defer stop()
	var a replicaapi.ReadIndex
	ended := make(chan error, 1)
	go func() {
		var err error
		a, err = h.askReadIndex(member, of, timeout)
		ended <- err
	}()
	select {
	case err := <-ended:
		return a, err
	case <-ctx.Done():
		return replicaapi.ReadIndex{}, replicaapi.ErrLeaderChanged
	}
}

// askReadIndex asks another member for the read index.
func (h *Server) askReadIndex(member config.Member, of leader.Login,
	timeout time.Duration) (a replicaapi.ReadIndex, err error) {
	path := replicaapi.ReadIndexPath
	if of.Name != "" {
		path += fmt.Sprintf("?operator=%s&credentials=%d", url.QueryEscape(of.Name), of.Credentials)
	}
	_, err = h.members.Get(h.r.Config.Inner(member), path, timeout, &a)
	if err != nil || a.Cluster != h.r.Config.Cluster {
		return a, errNoReadIndex
	}
	return a, nil
}

// leaderID returns the id of the leader according to this replica's last status, or 0 if no leader
// is known.
func (r *Replica) leaderID() int {
	if s := r.Status(); s != nil {
		return s.Leader
	}
	return 0
}

// answerReadIndex answers a follower's request for the read index.
func (h *Server) answerReadIndex(c *fasthttp.RequestCtx) {
	of := leader.Login{Name: string(c.QueryArgs().Peek("operator"))}
	// A value that is not a number becomes 0, which matches no operator's credentials.
	of.Credentials, _ = strconv.ParseUint(string(c.QueryArgs().Peek("credentials")), 10, 64)
	a, err := h.r.ownReadIndex(of, readIndexTimeout)
	if err != nil {
		c.Error(err.Error(), fasthttp.StatusServiceUnavailable)
		return
	}
	answer(c, a)
}

// ownReadIndex returns the read index after a majority has confirmed that this replica is the
// leader.
func (r *Replica) ownReadIndex(of leader.Login, timeout time.Duration) (replicaapi.ReadIndex, error) {
	if confirmed := r.ReadIndex(of, timeout); confirmed != nil {
		return *confirmed, nil
	}
	return replicaapi.ReadIndex{}, errNoReadIndex
}

// CatchUp waits until this replica has applied every entry that was committed before the call. It
// returns false if the leader does not answer, or if the replica does not catch up in time.
func (h *Server) CatchUp() bool { return h.catchUp(readIndexTimeout) == nil }

// catchUp is CatchUp with the reason for a failure. The timeout is that for the read index.
func (h *Server) catchUp(timeout time.Duration) error {
	a, err := h.readIndex(leader.Login{}, timeout)
	if err == nil && !h.r.AwaitApplied(a.Index, readIndexTimeout) {
		return errBehind
	}
	return err
}

// prepareRead catches up before an operator's read, also if this replica believes that it leads. If
// that fails, the answer gets replicaapi.StaleHeader, because a command on a replica's host must
// be able to read in an outage too. But a follower that knows that the leader has more refuses the
// request, and prepareRead returns false.
func (h *Server) prepareRead(c *fasthttp.RequestCtx) bool {
	err := h.catchUpForRead()
	if _, follows := h.otherLeader(); follows && errors.Is(err, errBehind) {
		c.Error("this replica is behind the leader, so its answer would be out of date; try again",
			fasthttp.StatusServiceUnavailable)
		h.nameLeader(c)
		return false
	}
	markIfStale(c, err)
	return true
}

// catchUpForRead is catchUp, but tries again while an election may be under way.
func (h *Server) catchUpForRead() error {
	err := errNoReadIndex
	for until := time.Now().Add(readIndexTimeout); h.r.expectsLeader() && time.Now().Before(until); {
		err = h.catchUp(time.Until(until))
		if !errors.Is(err, errNoReadIndex) {
			break
		}
		time.Sleep(loginRetry) // a deposed leader needs a moment to learn of its successor
	}
	return err
}

// markIfStale sets replicaapi.StaleHeader if catching up has ended with an error.
func markIfStale(c *fasthttp.RequestCtx, err error) {
	if err != nil {
		c.Response.Header.Set(replicaapi.StaleHeader, err.Error())
	}
}
