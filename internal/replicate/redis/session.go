package redis

import (
	"bytes"
	"context"
	"io"
	"net"
	"slices"
	"strconv"
	"sync/atomic"
)

// session is one client of the leader. It has a connection of its own to redis-server, and with it
// its own database, transaction, watched keys and subscriptions.
//
// Answers wait until everything is decided that they may depend on. To know what that is, a ROLE
// follows the commands that a client sent at once, and its answer has redis-server's offset behind
// them. After an unusual command, like SUBSCRIBE, nobody can tell which answer belongs to which
// command. From then on the offset is asked for on another connection whenever something came
// (fence.go).
//
// The loop serves it as long as it can (direct_linux.go), and then two goroutines.
type session struct {
	a      *Application
	lead   *lead
	client net.Conn
	server *net.UnixConn
	caller *caller // nil: another replica has forwarded the client
	sent   batches
	seen   atomic.Uint64 // how much of the stream was received before the latest request
	owed   atomic.Int64  // batches whose answers have not all come from redis-server
	later  later
	// scripted: the client has sent a command that chooses its own answer
	scripted atomic.Bool

	// Of who passes the requests on.
	parser    requests
	usual     bool   // no unusual command came yet
	out, tail []byte // out is not sent to redis-server yet

	// Of who passes the answers on.
	in        incoming
	first     batch  // taken from sent; no answers: none is
	unordered bool   // the answers to the usual commands are over
	unwritten []byte // the client gets it before anything else
}

// chunk is how much is read at once from a client or from redis-server.
const chunk = 64 << 10

// Serve serves a client of the leader until one side ends. Only this client waits when it does not
// read its answers, or when redis-server takes long.
func (a *Application) Serve(client net.Conn) {
	defer a.served.Add(-1)
	if a.served.Add(1) > a.server.room.Load() {
		_, _ = io.WriteString(client, "-ERR max number of clients reached: see maxclients in settings\r\n")
		return
	}
	conn, err := net.Dial("unix", a.server.Socket)
	if err != nil {
		return
	}
	s := &session{a: a, lead: a.admits.Load(), client: client, server: conn.(*net.UnixConn),
		usual: true, in: incoming{b: make([]byte, 0, chunk)}}
	s.caller, _ = client.(*caller)
	if s.caller != nil {
		s.client = s.caller.Conn
	}
	defer s.close()
	if !a.direct.serve(s) {
		return
	}
	defer context.AfterFunc(s.lead, func() {
		s.client.Close()
		s.server.Close()
	})()
	ended := make(chan struct{})
	defer close(ended)
	go s.requests(ended)
	s.answers()
}

func (s *session) close() {
	if s.client != nil && !s.caller.takeBack(s.client) {
		s.client.Close()
	}
	if s.server != nil {
		s.server.Close()
	}
}

var roleCommand = appendCommand(nil, "ROLE")

// requests passes the client's commands to redis-server.
func (s *session) requests(ended <-chan struct{}) {
	for in := make([]byte, chunk); ; {
		if len(s.out) > 0 {
			if _, err := s.server.Write(s.out); err != nil {
				break
			}
			s.a.effects.expect()
		}
		if s.caller.asksSentinel() {
			break
		}
		if !s.sent.awaitRoom(ended) {
			s.client.Close()
			break
		}
		n := 0
		if !s.parser.more {
			var err error
			if n, err = s.client.Read(in); err != nil {
				break
			}
		}
		if !s.a.effects.admit() {
			break
		}
		if b, has := s.prepare(in[:n]); has {
			b.defined = slices.DeleteFunc(b.defined, func(d definition) bool { return s.a.defines.has(d.words) })
			s.sent.put(b)
		}
	}
	_ = s.server.CloseWrite() // what it has answered still goes to the client
}

// prepare puts into out what redis-server gets for a client's bytes. A batch has to be in sent
// before that is sent.
func (s *session) prepare(in []byte) (b batch, has bool) {
	r, seen := &s.parser, s.a.effects.received.Load()
	s.seen.Store(seen)
	r.owed = s.owed.Load() > 0
	s.out = r.pass(s.out[:0], s.caller.screen(in))
	if r.scripted {
		s.scripted.Store(true)
	}
	has = s.usual && (r.whole > 0 || r.unusual)
	if has {
		b = batch{answers: r.whole, role: !r.transaction, seen: seen, data: r.data, scripted: r.scripted, defined: r.defined}
		s.owed.Add(1)
		s.usual = !r.unusual
		if !s.usual {
			b = batch{}
		} else if b.role {
			s.tail = append(s.tail[:0], s.out[r.end:]...)
			s.out = append(append(s.out[:r.end], roleCommand...), s.tail...)
		}
	}
	if !s.usual {
		s.later.add(r.defined)
	}
	return b, has
}

// hasFirst finds the batch that the next answers belong to. That was noted before it was sent.
func (s *session) hasFirst() bool {
	if s.first.answers == 0 && !s.unordered {
		var taken bool
		s.first, taken = s.sent.take()
		s.unordered = taken && s.first.answers == 0
	}
	return s.first.answers > 0
}

// answers passes what redis-server sends to the client, when everything is decided that it may
// depend on.
func (s *session) answers() {
	if len(s.unwritten) > 0 {
		if _, err := s.client.Write(s.unwritten); err != nil {
			return
		}
	}
	in := &s.in
	in.from = s.server
	for goesOn := true; goesOn && (len(in.b) > 0 || in.read()); {
		switch {
		case s.hasFirst():
			goesOn, s.first = s.batch(in, s.first), batch{}
		case !s.unordered:
			goesOn = s.unasked(in)
		case !s.scripted.Load() && nothingExecuted(in.b):
			goesOn = s.pass(in, len(in.b))
		default:
			goesOn = s.defineLater() && s.passDecided(in, len(in.b))
		}
	}
}

// unasked passes on what belongs to no batch: pushes, or the error about a command that is not
// complete. false: the session is over.
func (s *session) unasked(in *incoming) bool {
	var r replies
	for at := 0; ; {
		n, ended := r.next(in.b[at:])
		at += n
		if ended && (at == len(in.b) || in.b[at] != push) {
			return s.passDecided(in, at)
		}
		if !ended && !in.read() {
			return s.last(in, len(in.b))
		}
	}
}

// batch passes on the answers to one batch; false: the session is over.
func (s *session) batch(in *incoming, b batch) bool {
	var r replies
	at := 0
	for answered := 0; answered < b.answers; {
		n, ended := r.next(in.b[at:])
		at += n
		if ended {
			if r.kind == '-' {
				b.failed(answered)
			}
			if r.kind != push {
				answered++
			}
			continue
		}
		// Long answers need not be collected, and pushes do not wait for a blocked command.
		if at >= chunk || at > 0 && r.pushed && r.between() {
			if !s.a.define(b.takeDefined(answered)) || !s.passDecided(in, at) {
				return false
			}
			at = 0
		}
		if !in.read() {
			return s.last(in, len(in.b))
		}
	}
	end := at
	for done := !b.role; !done; {
		n, ended := r.next(in.b[end:])
		if !ended && !in.read() {
			return s.last(in, at)
		}
		end += n
		if ended && r.kind == push {
			at = end
		}
		done = ended && r.kind != push
	}
	s.owed.Add(-1)
	offset, known := roleOffset(in.b[at:end])
	// What is replicated for a reread comes after the offset of ROLE.
	known = known && !slices.ContainsFunc(b.defined, definition.isReread)
	if !s.a.define(b.defined) {
		return false
	}
	if r.pushed || b.waits(in.b[:end]) {
		if known && !s.a.effects.waitFor(offset, b.seen) || !known && !s.a.effects.wait(b.seen) {
			return false
		}
	}
	if !s.pass(in, at) {
		return false
	}
	in.drop(end - at)
	return true
}

// passDecided sends the first n bytes when everything is decided that redis-server has executed.
func (s *session) passDecided(in *incoming, n int) bool {
	return s.a.effects.wait(s.seen.Load()) && s.pass(in, n)
}

// last passes on what redis-server said before it closed the connection, and ends the session.
func (s *session) last(in *incoming, n int) bool {
	if n > 0 {
		s.passDecided(in, n)
	}
	return false
}

// pass sends the first n bytes to the client.
func (s *session) pass(in *incoming, n int) bool {
	s.caller.noteAnswers(in.b[:n])
	_, err := s.client.Write(in.b[:n])
	in.drop(n)
	return err == nil
}

// notExecuted are the answers to commands that were not executed: they wait for the end of their
// transaction, or a slow script runs.
var notExecuted = [][]byte{[]byte("+QUEUED\r"), []byte("-EXECABORT "), []byte("-BUSY "), []byte("-ERR unknown "), []byte("-NOAUTH "), []byte("-NOPERM "), []byte("-WRONGPASS ")}

// nothingExecuted tells whether no command was executed. The answers tell nothing about data, and
// must not wait for a slow script's end: a client that gets them can end it. A script can give
// the same answers, so this says nothing about commands among which there is one.
func nothingExecuted(answers []byte) bool {
	for line := range bytes.Lines(answers) {
		begins := func(beginning []byte) bool { return bytes.HasPrefix(line, beginning) }
		if line[len(line)-1] != '\n' || !slices.ContainsFunc(notExecuted, begins) {
			return false
		}
	}
	return true
}

// roleOffset finds the offset in a master's answer to ROLE. A client that is not logged on, or may
// not use ROLE, gets an error instead.
func roleOffset(answer []byte) (offset uint64, known bool) {
	rest, master := bytes.CutPrefix(answer, []byte("*3\r\n$6\r\nmaster\r\n:"))
	number, _, whole := bytes.Cut(rest, []byte("\r"))
	if !master || !whole {
		return 0, false
	}
	offset, err := strconv.ParseUint(string(number), 10, 64)
	return offset, err == nil
}

// incoming is what came from redis-server and did not leave yet.
type incoming struct {
	from net.Conn
	b    []byte
}

// read waits for more; false: there will be none.
func (in *incoming) read() bool {
	if len(in.b) == cap(in.b) {
		in.b = append(in.b, 0)[:len(in.b)]
	}
	n, err := in.from.Read(in.b[len(in.b):cap(in.b)])
	in.b = in.b[:len(in.b)+n]
	return err == nil
}

func (in *incoming) drop(n int) { in.b = append(in.b[:0], in.b[n:]...) }
