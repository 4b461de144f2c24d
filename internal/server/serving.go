package server

import (
	"cmp"
	"fmt"

	"exchange/book"
	"exchange/consensus/replica"
	"exchange/consensus/replica/thread"
	"exchange/internal/planted"
)

// serving decides when this replica takes clients' connections. There are two ways:
//
//   - Through a stream (streams.go), in any role, from the moment at which the stream's beginning
//     is released here until it is closed. A change of leader closes no connection.
//   - Directly: a leader proposes the commands of its inbox, and closes its connections when it
//     stops leading. So it is while the rules in force have no gateways, and with
//     gateway.serve = 'leader' while no other replica has a stream.
//
// A leader may change from the second way to the first, and keeps its connections then.
//
// Invariant: no direct command follows the beginning of a stream within one leadership. So all of
// them are decided when the stream opens, and each Logon among gateways names its own.
type serving struct {
	streamed   bool           // the replica's stream is open
	queue      []book.Command // the gateway's own, to be sent before those of the inbox
	awaited    []awaited      // in the order of their entries
	conditions []condition    // see awaitOnLoop
	record     []byte         // the one that is being sent
	longSent   int            // long commands since the stream was last empty
	why        string         // the last stream was closed
}

// awaited is an applied entry for whose release the gateway waits.
type awaited struct {
	index   uint64
	barrier int64 // see gateway.Entry.Barrier; 0: the ports open
}

// Streaming is that of replica.Streamer.
func (r *Replica) Streaming() (inForce, own bool) {
	inForce = r.market.Behaviour() >= book.GatewayBehaviour
	return inForce, inForce && (r.cfg.Gateway.ServesAll() || r.leader.Ready() && r.intake.amongGateways)
}

// wantsStream tells whether the commands of this replica's clients have to go through a stream.
func (r *Replica) wantsStream() bool {
	_, own := r.Streaming()
	return own
}

// Stream is that of replica.Streamer.
func (r *Replica) Stream(member int) replica.Stream {
	return replica.Stream(r.market.GatewayStream(member))
}

// StreamOpened lets clients come once the answers to earlier connections have been released: a new
// connection must not take one of those for its own.
func (r *Replica) StreamOpened() {
	r.serving.streamed = true
	r.awaitRelease(0)
}

// StreamClosed resets all connections: their clients continue at another replica.
func (r *Replica) StreamClosed(reason string) {
	s := &r.serving
	s.streamed, s.queue, s.why = false, s.queue[:0], reason
	if planted.Bug("connections outlive their stream") {
		return
	}
	if r.entry.Serving() {
		r.log.Warn().Str("reason", reason).Msg("replica accepts no orders")
	}
	r.stopServing(reason)
}

// serveAsLeader is called when a leader has brought the market to its start.
func (r *Replica) serveAsLeader() {
	r.intake.amongGateways = r.market.HasGateways()
	if !r.wantsStream() {
		r.startServing()
	} else if planted.Bug("a new leader restarts the graces") && r.entry.Serving() {
		r.entry.RestartGraces()
	}
}

// stopServingAsLeader is called when a leadership ends.
func (r *Replica) stopServingAsLeader() {
	if !r.serving.streamed || !r.cfg.Gateway.ServesAll() {
		r.stopServing("this replica is no longer the leader")
	} else if planted.Bug("a deposed leader drops its inbox") {
		r.entry.Drop()
	}
}

func (r *Replica) startServing() {
	r.leader.FollowSchedule()
	r.outbox.Deliver = r.entry.Deliver
	if err := r.entry.Open(r.timeOfLog()); err != nil {
		r.fail(err)
	}
	thread.PassOn()
	message := "replica accepts orders as the leader"
	if r.serving.streamed && r.cfg.Gateway.ServesAll() {
		message = "replica accepts orders in every role"
	}
	r.log.Info().Uint64("commands", r.market.Index()).Msg(message)
}

// stopServing closes the connections and drops what waits: clients send it again elsewhere.
func (r *Replica) stopServing(reason string) {
	r.outbox.Deliver, r.serving.awaited = nil, r.serving.awaited[:0]
	r.ids.queue.Drop()
	r.entry.Refuse(reason)
	r.web.Refuse()
}

// awaitRelease notes something that is due when the last applied entry has been released.
func (r *Replica) awaitRelease(barrier int64) {
	r.serving.awaited = append(r.serving.awaited, awaited{r.loop.Progress().Applied.Index, barrier})
}

// followReleases does what has waited for entries that are released now.
func (r *Replica) followReleases() {
	s := &r.serving
	if len(s.conditions) > 0 {
		r.followConditions()
	}
	for len(s.awaited) > 0 && r.outbox.FiledUpTo() >= s.awaited[0].index {
		switch barrier := s.awaited[0].barrier; {
		case barrier != 0:
			r.entry.Reached(barrier)
		case !r.entry.Serving() && r.wantsStream():
			r.entry.Drop()
			r.startServing()
		}
		s.awaited = append(s.awaited[:0], s.awaited[1:]...)
	}
}

// tendGateway does for a replica with a stream what Leader.Tend does for a leader without one.
// Every gateway times the graces, so a change of leader does not restart them.
func (r *Replica) tendGateway(now int64) {
	if s := &r.serving; s.streamed && r.entry.Serving() {
		r.leader.FollowSchedule()
		r.entry.Refresh(r.timeOfLog())
		if len(s.queue) == 0 {
			s.queue = r.entry.Absences(now, s.queue)
		}
	}
}

// followGateways takes the applied commands that concern this replica's gateway.
func (r *Replica) followGateways(c *book.Command, events []book.Event) {
	if c.Kind != book.Logon && c.Kind != book.Gateway && c.Kind != book.Tick {
		return
	}
	r.entry.Applied(c, events)
	if book.SetsTime(c) {
		r.entry.Refresh(r.market.Time())
		r.followSetTime()
	}
	if barrier := r.entry.Barrier(c); barrier != 0 && r.entry.Serving() {
		r.awaitRelease(barrier)
	}
}

// whyNotServing says why a replica with gateway.serve = 'all' takes no connections, or only as the
// leader. It is empty otherwise.
func (r *Replica) whyNotServing() string {
	switch {
	case !r.cfg.Gateway.ServesAll() || r.serving.streamed && r.entry.Serving():
		return ""
	case !r.loop.Progress().HaveState:
		return "it waits for the state of another replica"
	case r.wantsStream():
		return cmp.Or(r.serving.why, "it waits for the leader")
	}
	why := fmt.Sprintf("only the leader serves until cluster version %d is in effect", book.GatewayBehaviour)
	if r.peers != nil && r.peers.KnownByAll() < book.GatewayBehaviour {
		why += "; " + r.peers.Outdated()
	}
	return why
}
