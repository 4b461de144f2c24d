package bench

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"runtime"
	"slices"
	"time"

	"exchange/consensus"
	"exchange/consensus/replica"
	"exchange/internal/consensus/thread"
	"exchange/rdmaio"
)

// benchNode is one replica of an application that counts its entries: nothing but consensus.
type benchNode struct {
	provider rdmaio.Provider
	node     *consensus.Node
	at       consensus.Position // applied
	lag      *samples           // from an entry's proposal to its being applied here, ns
	marks    marks
	events   []consensus.Event
	payload  []byte
	proposed int64 // when this node proposed last, as a leader
	floor    *floorLog
	thread   thread.Turns
	park     thread.Parker
}

// marks are the moments of a change of leader as one node saw it, CLOCK_MONOTONIC ns; 0: it did
// not.
type marks struct {
	Stood   int64 `json:"stood"`   // began its attempt
	Granted int64 `json:"granted"` // let another write its log
	Led     int64 `json:"led"`
	First   int64 `json:"first"` // its first own entry was decided
}

// nodeProposal is what a leader of the fail-over benchmark proposes, and every how often at most.
const (
	nodePayload  = 64
	nodeInterval = 20 * time.Microsecond
)

func newBenchNode(s member) (*benchNode, error) {
	n := &benchNode{lag: newSamples(), payload: make([]byte, nodePayload)}
	p, err := s.openProvider(&thread.Watch{Turns: &n.thread, Clock: replica.Now, Wake: n.park.Wake})
	if err != nil {
		return nil, err
	}
	cfg := consensus.Config{Local: rdmaio.NodeID(s.ID), Incarnation: s.Incarnation, Learner: s.Incarnation > 1,
		SuspectAfter: int64(s.SuspectAfter), HeartbeatInterval: int64(s.Config.Timing.HeartbeatInterval)}
	for _, m := range s.Config.Members {
		cfg.Members = append(cfg.Members, rdmaio.NodeID(m.ID))
	}
	n.provider = p
	n.node, err = consensus.New(cfg, p)
	if err != nil {
		p.Close()
		return nil, err
	}
	return n, nil
}

// runNode is another process of Replicate and Failover.
func runNode(m member, in io.Reader, out io.Writer) error {
	n, err := newBenchNode(m)
	if err != nil {
		return err
	}
	defer n.provider.Close()
	runtime.LockOSThread()
	n.thread.Begin(true)
	runtime.GOMAXPROCS(max(runtime.GOMAXPROCS(0), 2) + 1) // as a replica's loop does
	standing := 0
	answer(in, out, n.do, func() {
		n.thread.Turn(replica.Now())
		n.turn(m.Lead)
		// A candidate polls only briefly, like a replica's loop: see electionNap there.
		if !n.node.Standing() || replica.Now()-n.marks.Stood > replica.SpinFor {
			standing = 0
			n.park.Prepare()
			n.park.Sleep(min(followerNap, n.node.LongestNap()))
		} else {
			standing++
			if standing%yieldEvery == 0 {
				thread.Yield() // it waits for others, and they may be waiting for this processor
			}
		}
	})
	return nil
}

// turn is one look around. A leader proposes if lead says so; others count.
func (n *benchNode) turn(lead bool) {
	now := replica.Now()
	n.node.Poll(now)
	n.note(now)
	if lead && n.node.Leading() && now-n.proposed >= int64(nodeInterval) {
		binary.NativeEndian.PutUint64(n.payload, uint64(now))
		if _, err := n.node.Propose(n.payload); err == nil {
			n.proposed = now
		}
	}
	n.take()
	if n.floor != nil {
		n.floor.read()
	}
}

// take applies what is decided.
func (n *benchNode) take() {
	for e, ok := n.node.Next(); ok; e, ok = n.node.Next() {
		n.at = e.After()
		proposed := int64(binary.NativeEndian.Uint64(e.Payload))
		if proposed == 0 {
			continue // nobody wants to know when it was
		}
		now := replica.Now()
		n.lag.record(now - proposed)
		if n.marks.Led > 0 && n.marks.First == 0 && proposed >= n.marks.Led {
			n.marks.First = now
		}
	}
}

func (n *benchNode) note(now int64) {
	n.events = n.node.AppendEvents(n.events[:0])
	for _, e := range n.events {
		n.thread.Hurry(now)
		switch {
		case e.Kind == consensus.WriterChanged:
			n.marks.Granted = now
		case e.Kind == consensus.RoleChanged && e.Role == consensus.Candidate:
			n.marks = marks{Stood: now}
		case e.Kind == consensus.RoleChanged && e.Role == consensus.Leader:
			n.marks.Led = now
		}
	}
}

// whole tells whether this node leads all others, as voters.
func (n *benchNode) whole(members int) bool {
	s := n.node.Status()
	return s.Role == consensus.Leader && len(s.Confirmed) == members-1 &&
		!slices.ContainsFunc(s.Peers, func(p consensus.PeerStatus) bool { return !p.Voter })
}

// nodeView is what a node says of itself.
type nodeView struct {
	Leader int
	Whole  bool
	Marks  marks
	Living int // peers that do not count as silent
	// SuspectAfter is the time in force, FalseAlarms their count.
	SuspectAfter time.Duration
	FalseAlarms  uint64
}

// do is what a node's process is asked for.
func (n *benchNode) do(verb, rest string) (answer any, err error) {
	switch verb {
	case "status":
		return fmt.Sprintf("%+v %+v", n.node.Status(), n.marks), nil
	case "view":
		s := n.node.Status()
		living := slices.DeleteFunc(slices.Clone(s.Peers), func(p consensus.PeerStatus) bool { return !p.Alive })
		return nodeView{int(s.Leader), n.whole(len(s.Peers) + 1), n.marks, len(living), s.SuspectAfter, s.FalseAlarms}, nil
	case "handover":
		return nil, n.node.HandOver(1)
	case "position":
		return n.at, nil
	case "install":
		var at consensus.Position
		if err := json.Unmarshal([]byte(rest), &at); err != nil {
			return nil, err
		}
		if err = n.node.InstallSnapshot(at); err == nil {
			n.at = at
		}
		return nil, err
	case "lag":
		lag := n.lag
		n.lag = newSamples()
		return lag.figure("follower_lag", nil), nil
	case "floor":
		return openEchoFloor()
	case "floorlog":
		n.floor, err = openFloorLog(rest)
		return nil, err
	}
	return nil, fmt.Errorf("%q is no request", verb)
}
