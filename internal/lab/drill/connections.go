package drill

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"exchange/internal/cluster"
	"exchange/internal/wait"
)

// Where all replicas serve, a fault may close only the connections of the replica that it strikes:
//
//  1. Each client has a home: the replicas in turn, or only the members without a vote.
//  2. Before a strike, a client that has failed over logs out and returns home. Otherwise all
//     clients would gather at the replica that is never struck.
//  3. Every other end of a connection is counted. One at a replica that did not fail is a fault,
//     unless the cluster has told the client to leave.

// addressesFor returns the ports that client i tries. The first one is its home.
func (s *scene) addressesFor(i int, port func(cluster.Replica) string) []string {
	file := s.places()
	if s.o.Cluster.Gateways > 0 {
		file.Replicas = slices.DeleteFunc(slices.Clone(file.Replicas), func(r cluster.Replica) bool { return !r.NonVoter })
	}
	all := file.Addresses(port)
	return slices.Concat(all[i%len(all):], all[:i%len(all)])
}

// wayIn is addressesFor for one of so many clients of a protocol. The last of several trades
// through shared memory, unless the replicas stand for other hosts or offer no rings. That
// client also has the other replicas' ports, because a ring can be no standby connection.
func (s *scene) wayIn(i, clients int, port, ring func(cluster.Replica) string) []string {
	otherHosts := s.scenario.network || s.scenario.spare > 0
	if i == 0 || i < clients-1 || otherHosts || ring(s.places().Replicas[0]) == "" {
		return s.addressesFor(i, port)
	}
	s.report.RingClients++
	return append(s.addressesFor(i, ring), s.addressesFor(i, port)[1:]...)
}

func (s *scene) allServe() bool { return s.report.Serve == ServeAll }

// replicaAt returns the id of the replica that had a FIX or OUCH address last; 0: there was none.
func (s *scene) replicaAt(address string) int {
	if s.replicasAt == nil {
		s.replicasAt = map[string]int{}
	}
	for _, r := range s.cluster.Describe().Replicas {
		for _, address := range []string{r.FIX, r.FIXTLS, r.OUCH, r.FIXRing, r.OUCHRing} {
			s.replicasAt[address] = r.ID
		}
	}
	delete(s.replicasAt, "")
	return s.replicasAt[address]
}

// returnHome is step 2.
func (s *scene) returnHome(ctx context.Context) error {
	if !s.allServe() {
		return nil
	}
	if s.scenario.spare > 0 {
		s.spreadHomes()
	}
	for _, l := range s.loads {
		for moved := false; !l.atHome(); moved = true {
			if moved {
				wait.Sleep(ctx, undisturbed) // its home does not serve yet
			}
			if err := l.reconnect(ctx); err != nil {
				if first := l.refusal.Load(); first != nil {
					err = fmt.Errorf("%w; its first refusal was at %s", err, first.why)
				}
				return fmt.Errorf("client %s cannot return to replica %d: %w", l.name, s.replicaAt(l.home), err)
			}
		}
	}
	return nil
}

// countConnections is step 3, for the time since its last call.
func (s *scene) countConnections() {
	r := &s.report
	for _, l := range s.loads {
		closed, logons := l.takeClosed()
		r.Logons, r.Closed = r.Logons+logons, r.Closed+len(closed)
		for _, c := range closed {
			s.judgeClosure(l, c)
		}
	}
}

// movedReason is what package connect says when its session leaves a silent replica.
const movedReason = "the cluster reports that the replica is silent"

// judgeClosure counts a closed connection. A move is the cluster's decision about a replica that
// has really stalled, which a busy host can cause in any scenario.
func (s *scene) judgeClosure(l *load, c closure) {
	r, id := &s.report, s.replicaAt(c.address)
	failed := slices.Contains(s.failed, id)
	switch {
	case c.reason == movedReason:
		r.Moves++
		if !failed && id != s.slowed {
			r.SpuriousMoves++
		}
	case s.allServe() && !failed:
		r.ClosedElsewhere++
		s.fault("%s: replica %d did not fail, and its connection closed: %s", l.name, id, c.reason)
	}
}

// noteFailed records which replicas the strike has made fail.
func (s *scene) noteFailed() {
	switch {
	case s.scenario.harmless, s.scenario.stepwise:
	case s.scenario.whole:
		s.failed = slices.Collect(maps.Keys(s.cluster.HTTP())) // without a majority nobody serves
	case s.scenario.inTurn:
		s.failed = s.all()
	default:
		s.failed = append(s.failed, s.struck)
	}
}

// splitOutages files the clients' outages by where the clients were at the strike. A strike may
// make several replicas fail, as the partition of a minority does.
func (s *scene) splitOutages(outages []int64) {
	if s.struck == 0 {
		return
	}
	for i, l := range s.loads {
		if id := s.replicaAt(l.markedAddress); id == s.struck || slices.Contains(s.failed, id) {
			s.outagesAtStruck = append(s.outagesAtStruck, outages[i])
		} else {
			s.outagesElsewhere = append(s.outagesElsewhere, outages[i])
		}
	}
}
