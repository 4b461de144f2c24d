package server

import (
	"time"

	"exchange/book"
	"exchange/internal/gateway"
	"exchange/rdmaio"
)

// The leader announces in the log that a replica with connected sessions is silent. The other
// replicas then let those sessions move to their standby connections (internal/gateway/standby.go).
// An announcement takes effect only if it is committed, so a replica that is cut off itself moves
// no session.

const (
	// silenceLookEvery is how often the leader looks for silent replicas, in ns.
	silenceLookEvery = int64(time.Millisecond)
	// announceSilenceEvery is how often the leader repeats an announcement, in ns. The repetitions
	// are for standby connections that were made since. No replica has to remember an announcement.
	announceSilenceEvery = int64(50 * time.Millisecond)
)

// silentGateways is the leader's record of its announcements. Times are in monotonic ns.
type silentGateways struct {
	lookedAt int64
	// announcedAt has the time of each gateway's last announcement, or 0 if it has responded since.
	announcedAt [book.MaxGateway + 1]int64
}

// announceSilence queues an announcement for each gateway that is due for one, and reports whether
// it has queued any.
func (r *Replica) announceSilence(now int64) (queued bool) {
	s := &r.silent
	if now-s.lookedAt < silenceLookEvery {
		return false
	}
	s.lookedAt = now
	if !r.leader.Ready() {
		clear(s.announcedAt[:])
		return false
	}
	for id := 1; id <= book.MaxGateway; id++ {
		if !r.market.GatewayStream(id).Open {
			s.announcedAt[id] = 0
			continue
		}
		silence, is := r.loop.Node().Unresponsive(rdmaio.NodeID(id))
		if !is {
			s.announcedAt[id] = 0
		} else if now-s.announcedAt[id] >= announceSilenceEvery {
			queued = r.announceSilenceOf(id, silence, now) || queued
		}
	}
	return queued
}

// announceSilenceOf queues the announcement for a gateway, unless no session is connected there.
func (r *Replica) announceSilenceOf(id int, silence time.Duration, now int64) (queued bool) {
	first := r.silent.announcedAt[id] == 0
	r.silent.announcedAt[id] = now
	sessions := 0
	for number := 1; number <= r.market.NumSessions(); number++ {
		if r.market.GatewayOf(uint16(number)) == id {
			sessions++
		}
	}
	if sessions == 0 {
		return false
	}
	if first {
		r.log.Info().Int("peer", id).Stringer("silence", silence.Round(100*time.Microsecond)).
			Int("sessions", sessions).Msg("the sessions of a silent replica may move")
	}
	return r.leader.Propose(func(*book.Market) ([]book.Command, error) {
		return []book.Command{book.GatewayCommand(book.GatewayStalls, id, book.GatewayStream{})}, nil
	}) == nil
}

// silentEpoch returns the Epoch of a Logon's session, which identifies its current connection, if
// that connection is at another replica that does not respond. Otherwise it returns 0. A Logon that
// follows an announcement counts even if the replica has returned, because its client has left.
func (r *Replica) silentEpoch(logon *book.Command) uint32 {
	if int(logon.Session) > r.market.NumSessions() {
		return 0
	}
	owner := r.market.GatewayOf(logon.Session)
	alive, _ := r.loop.Node().Alive(rdmaio.NodeID(owner))
	responds := (alive || owner == r.cfg.ID) && owner != gateway.MovesFrom(logon)
	if owner == 0 || responds {
		return 0
	}
	return r.market.Session(logon.Session).Epoch
}
