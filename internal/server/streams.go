package server

import (
	"encoding/binary"
	"fmt"
	"math"
	"math/bits"

	"exchange/book"
	"exchange/consensus/replica"
	"exchange/internal/planted"
	"exchange/rdmaio"
)

// How a client's command gets from its gateway into the log (consensus/replica carries the stream):
//
//  1. sendRequests: the gateway looks for the command's old client ids on its own disk, so that
//     only that session waits. It sends the command and its Recalls as one record.
//  2. takeRecord: the leader takes the records of all gateways in turn. If the tables of old ids
//     have changed since step 1, it looks again, and that stream waits meanwhile. An order of its
//     own gateway is not decoded: it goes into the entry as step 1 has encoded it.
//  3. appendOffsets: the entry ends with how far it takes each stream.
//
// A record is its version, the oldids.Queue.Mark of step 1 (little endian), and the commands.
const (
	recordVersion = 1
	recordHead    = 1 + 8
	// advanceLen bounds an encoded command of step 3.
	advanceLen = book.MaxCommandLen - 2*book.ClientIDLen
)

// takenRecords is what a leader knows of the records that it takes.
type takenRecords struct {
	commands []book.Command // of the last one
	// advanced has a bit for each gateway with a record in the present entry. after is its stream
	// behind that record.
	advanced uint32
	after    [book.MaxGateway + 1]replica.Stream
	// gateway is that of the record whose ids are being looked for again; 0: none.
	gateway int
	// amongGateways: a stream is or was open during this leadership (serving.go).
	amongGateways bool
}

// reserved is the room that the entry needs for step 3.
func (t *takenRecords) reserved() int { return advanceLen * bits.OnesCount32(t.advanced) }

// longestRequest is the room that a command needs together with its Recalls.
func longestRequest() int { return book.MaxRecalledLen + 2*book.MaxAddedLen() }

// A stream is first in, first out. So commands stay in the inbox, where firms take turns, until the
// leader is about to need them.
const (
	// usualRecordLen is above the length of an ordinary order's record, bytes.
	usualRecordLen = 128
	// followerWindow is how many bytes a follower has on their way, to cover the round trip.
	followerWindow = 64 << 10
	// longAtOnce is how many long commands may be on their way, since each is an entry of its own.
	longAtOnce = 4
)

// streamWindow returns how many more bytes may go into the stream.
func (r *Replica) streamWindow() int {
	untaken, window := r.streams.Untaken(), r.cfg.Limits.BatchCommands*usualRecordLen
	if untaken == 0 {
		r.serving.longSent = 0
	}
	switch {
	case planted.Bug("the stream takes the whole inbox"):
		return math.MaxInt
	case r.serving.longSent >= longAtOnce:
		return 0
	case !r.leader.Active():
		window = max(window, followerWindow)
	}
	return window - untaken
}

// sendRequests moves commands from the inbox into the stream, as far as its window allows.
func (r *Replica) sendRequests() {
	s := &r.serving
	if !s.streamed || !r.entry.Serving() {
		return
	}
	window := 0
	if r.requestsWait() {
		window = r.streamWindow()
	}
	for window > 0 && r.streams.Room() >= recordHead+longestRequest() {
		var commands []book.Command
		if len(s.queue) > 0 {
			commands, s.queue = s.queue[:1], s.queue[1:]
		} else {
			commands = r.takeRequest(longestRequest())
			if len(commands) == 0 {
				break
			}
		}
		s.record = binary.LittleEndian.AppendUint64(append(s.record[:0], recordVersion), r.ids.queue.Mark())
		for i := range commands {
			r.market.Restrict(&commands[i])
			s.record = commands[i].AppendTo(s.record)
		}
		r.streams.Send(s.record)
		window -= len(s.record)
		if !r.requestsWait() {
			break
		}
		if r.endsTurn(&commands[len(commands)-1]) {
			s.longSent++
			window = min(window, r.streamWindow())
		}
	}
	r.ids.queue.Look()
}

// requestsWait tells whether sendRequests may find a command.
func (r *Replica) requestsWait() bool {
	return r.entry.Waiting() > 0 || len(r.serving.queue) > 0 || r.ids.queue.Holds()
}

// request is what a client has sent, for an entry: commands that have to be proposed together, or
// one command that needs only its time.
type request struct {
	commands []book.Command
	encoded  []byte
}

// takeClients puts a client's next request into q, which is empty; false: none waits, or the entry
// has no room for it.
func (r *Replica) takeClients(room int, q *request) bool {
	inForce, own := r.Streaming()
	if inForce && r.leader.Ready() && r.streams != nil && r.takeRecord(room, q) {
		return true
	}
	if !own {
		q.commands = r.takeRequest(room)
	}
	return len(q.commands) > 0
}

// takeRecord is takeClients for the streams.
func (r *Replica) takeRecord(room int, q *request) bool {
	for room >= longestRequest()+advanceLen {
		record, ok := r.streams.Peek()
		switch {
		case !ok:
			return false
		case record.Kind != replica.RecordData:
			q.commands = r.boundaryOf(&record)
		case r.isOwnOrder(&record):
			q.encoded = record.Data[recordHead:]
			r.intake.advance(&record)
		default:
			q.commands = r.requestOf(&record)
		}
		if len(q.commands)+len(q.encoded) > 0 {
			r.streams.Take()
			return true
		}
		if planted.Bug("a record that waits for old ids is passed") {
			r.streams.Take()
			continue
		}
		r.streams.Pass()
	}
	return false
}

// isOwnOrder tells whether a record of this replica has one command, to which a leader adds nothing
// but the time. A record with Recalls begins with those.
func (r *Replica) isOwnOrder(record *replica.Record) bool {
	if record.Member != r.cfg.ID || r.intake.gateway == record.Member ||
		binary.LittleEndian.Uint64(record.Data[1:]) != r.ids.queue.Mark() {
		return false
	}
	switch book.EncodedCommand(record.Data[recordHead:]).Kind() {
	case book.Enter, book.Cancel, book.Replace, book.Reduce, book.Describe:
		return true
	}
	return false
}

// advance notes that the present entry has a record.
func (t *takenRecords) advance(record *replica.Record) {
	t.advanced |= 1 << record.Member
	t.after[record.Member] = record.After
}

// boundaryOf makes the command for the beginning or the end of a stream.
func (r *Replica) boundaryOf(record *replica.Record) []book.Command {
	t, code := &r.intake, byte(book.GatewayOpens)
	switch {
	case record.Kind == replica.RecordEnd:
		code = book.GatewayCloses
		r.log.Info().Int("peer", record.Member).Str("reason", record.Reason).
			Msg("the sessions of a replica count as absent")
	case record.Member == r.cfg.ID && r.entry.Serving():
		code = book.GatewayAdopts
	}
	if t.gateway == record.Member {
		t.gateway = 0
		r.ids.again.Drop()
	}
	r.intake.amongGateways = true
	t.advanced &^= 1 << record.Member
	t.commands = append(t.commands[:0], book.GatewayCommand(code, record.Member, book.GatewayStream(record.After)))
	return t.commands
}

// requestOf gives the commands of a record; nothing: it waits for old ids.
func (r *Replica) requestOf(record *replica.Record) []book.Command {
	t := &r.intake
	mark := t.decode(record)
	commands := t.commands
	if t.gateway == record.Member || mark != r.ids.queue.Mark() && !planted.Bug("old ids are not looked for again") {
		commands = r.lookAgain(record, commands[len(commands)-1:])
		if commands == nil {
			return nil
		}
	}
	if c := &commands[len(commands)-1]; c.Kind == book.Logon {
		c.LogonAt(record.Member, r.silentEpoch(c.Session))
	}
	t.advance(record)
	return commands
}

// decode reads a record's commands into t.commands, and returns its mark.
func (t *takenRecords) decode(record *replica.Record) (mark uint64) {
	if len(record.Data) <= recordHead || record.Data[0] != recordVersion {
		panic(fmt.Sprintf("a record of replica %d has an unknown format: % x", record.Member, record.Data))
	}
	t.commands = t.commands[:0]
	for rest := record.Data[recordHead:]; len(rest) > 0; {
		t.commands = append(t.commands, book.Command{})
		n, err := book.DecodeCommand(rest, &t.commands[len(t.commands)-1])
		if err != nil {
			panic(fmt.Sprintf("a record of replica %d does not decode: %v", record.Member, err))
		}
		rest = rest[n:]
	}
	return binary.LittleEndian.Uint64(record.Data[1:])
}

// lookAgain gives a request behind the Recalls that it needs now; nil: it has to wait. Tables
// change seldom, so one record at a time is enough.
func (r *Replica) lookAgain(record *replica.Record, request []book.Command) []book.Command {
	t, q := &r.intake, r.ids.again
	switch {
	case t.gateway == 0 && !q.Delays(&request[0]):
		return request
	case t.gateway == 0:
		t.gateway = record.Member
	case t.gateway != record.Member:
		return nil
	}
	commands := q.Next()
	q.Look()
	if commands != nil {
		t.gateway = 0
	}
	return commands
}

// silentEpoch is the epoch of a session's connection if its gateway does not respond, else 0.
func (r *Replica) silentEpoch(session uint16) uint32 {
	if int(session) > r.market.NumSessions() {
		return 0
	}
	owner := r.market.GatewayOf(session)
	if alive, _ := r.loop.Node().Alive(rdmaio.NodeID(owner)); alive || owner == 0 || owner == r.cfg.ID {
		return 0
	}
	return r.market.Session(session).Epoch
}

// appendOffsets ends an entry that has records.
func (r *Replica) appendOffsets(dst []byte) []byte {
	t := &r.intake
	for ; t.advanced != 0; t.advanced &= t.advanced - 1 {
		gateway := bits.TrailingZeros32(t.advanced)
		c := book.GatewayCommand(book.GatewayAdvances, gateway, book.GatewayStream(t.after[gateway]))
		c.Time = r.lastTime
		dst = c.AppendTo(dst)
	}
	return dst
}
