package replica

import (
	"cmp"
	"fmt"
	"time"

	"exchange/rdmaio"
)

// Streams let every member take clients' commands. A stream is the sequence of records that one
// member passes to whichever replica leads:
//
//  1. stream_send.go  A member asks for a stream with a number that it has never used. When that
//     stream has begun in its own state, it takes records from the application, keeps them in a
//     ring, and WRITEs them to the same place of its ring in the leader's memory (stream_ring.go).
//  2. stream_take.go  The leader's application takes the records of all members in turn, and
//     proposes each together with the offset behind it. That offset is part of the application's
//     state, so snapshots and journals have it.
//  3. A member frees a record when its own state has passed it, and writes all others to each new
//     leader. A new leader reads on from the offsets of its state, once it has applied everything
//     that earlier leaders decided. So each record is applied once, and in order.
//  4. stream_wake.go  The WRITE wakes the leader. The leader pushes the decision to the member at
//     once, and wakes that.
//  5. stream_beat.go  The leader ends the stream of a member whose WRITEs do not arrive.
//
// A stream ends in the log: by a RecordEnd, or by the RecordBegin of the member's next stream. Of
// the records that were not applied when a member closed its stream, the first ones may still be
// applied before that end, and none after it.

// Streamer is implemented by an application whose members all take commands. Its replicated state
// has a Stream for each member. The loop calls the methods, the first two in every turn.
type Streamer interface {
	// Streaming says whether the state allows streams, which it must not before all members run a
	// program that has them; and whether this replica wants a stream of its own.
	Streaming() (inForce, own bool)
	// Stream returns Record.After of the member's last applied record, or the zero value. Members
	// are 1 to rdmaio.MaxNodes.
	Stream(member int) Stream
	// StreamOpened says that this replica's stream has begun in the applied state. Streams.Send
	// takes records from now on, whoever leads.
	StreamOpened()
	// StreamClosed says that records which were sent may never be applied, or that this replica may
	// not see them applied: its clients have to connect again. The next stream opens by itself.
	StreamClosed(reason string)
}

// Stream is how far the log has taken the newest stream of a member.
type Stream struct {
	Number uint64 // rises with each stream of the member; 0: it never had one
	Offset uint64 // of the next record
	Open   bool
}

// RecordKind says what a Record is.
type RecordKind uint8

const (
	// RecordData is what a member gave to Send.
	RecordData RecordKind = 1 + iota
	// RecordBegin begins a stream, and ends the member's earlier one if that is open.
	RecordBegin
	// RecordEnd ends a stream.
	RecordEnd
)

// Record is the next step of a member's stream.
type Record struct {
	Kind   RecordKind
	Member int
	After  Stream // what Streamer.Stream must return once the record is applied
	Data   []byte // of a RecordData; not to be changed, and valid until the next Peek or Send
	Reason string // of a RecordEnd
}

const (
	// MaxRecord bounds a record, as does half of Config.MaxPayload.
	MaxRecord = 16 << 10

	defaultStreamSilence = 3 * time.Second
	defaultLeaderless    = 5 * time.Second
	// watchEvery is how often the members and the connections to them are looked at, ns.
	watchEvery = int64(time.Millisecond)
	// A loop that stood still has seen nothing of the others. So the time between two looks counts
	// for at most one of so many parts of a timeout.
	timeoutParts = 8
)

// Streams are a replica's own stream and, on a leader, those of all members. Only the application's
// methods and functions that Do runs may use them.
type Streams struct {
	r     *Replica
	app   Streamer // nil: the application has no streams
	rings *rings   // nil: streams are not in force, or the replica is between two epochs
	own   sender
	all   taker

	watched  int64  // when the members were last looked at
	activeAt int64  // when a stream last moved
	seen     uint64 // rings.sum at the beginning of the turn
	worked   bool   // the next turn may have something to do
}

// Streams returns the same value for as long as the replica exists.
func (r *Replica) Streams() *Streams { return &r.streams }

// follow brings the own stream in line with the applied state. It runs before the application's
// Turn.
func (s *Streams) follow(now int64) (worked bool) {
	r := s.r
	if s.app == nil {
		return false
	}
	if !r.haveState {
		return s.close("this replica needs the state of another one")
	}
	inForce, own := s.app.Streaming()
	if s.rings == nil {
		if !inForce {
			return false
		}
		var err error
		s.rings, err = openRings(r)
		if err != nil {
			r.Fail(fmt.Errorf("replica %d: memory for streams: %w", r.cfg.ID, err))
			return false
		}
		s.watched = now
	}
	if r.storage != nil && r.storage.gap.Load() && r.storage.uncopied.Load() {
		own = false
	}
	return s.followOwn(inForce && own)
}

// flush writes to the leader what it lacks. It runs after the application's Turn.
func (s *Streams) flush(now int64) (worked bool) {
	if s.rings == nil {
		return false
	}
	if passed := now - s.watched; passed >= min(watchEvery, s.silence()/timeoutParts) {
		s.watched = now
		s.rings.tend()
		s.watchMembers(passed)
		s.watchWrites(passed)
		s.watchOwn(passed)
		s.countBeats(passed)
	}
	if l := s.rings.links[s.r.node.Writer()]; l != nil {
		s.write(l)
		s.writeBeat(l)
	}
	s.rings.complete()
	worked, s.worked = s.worked, false
	return worked
}

// leave is called before the provider is closed.
func (s *Streams) leave() {
	s.close("this replica leaves the epoch, because no majority runs")
	s.rings = nil
}

func (s *Streams) silence() int64 { return int64(cmp.Or(s.r.cfg.StreamSilence, defaultStreamSilence)) }

func (s *Streams) local() rdmaio.NodeID { return rdmaio.NodeID(s.r.cfg.ID) }

// A stream's number begins with the incarnation of its member. So a member that has lost its memory
// does not ask for a number that the log is about to give to its earlier start.
const incarnationShift = 16
