package memcached

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"time"
)

// session is one client of the leader. For each command it
//
//  1. reads and checks the request (request.go),
//  2. reads items from this replica's server (backend.go),
//  3. has the changed item decided and executed, together with those of the writes that the client
//     has pipelined (run.go, change.go), and
//  4. collects the answer, which it sends before it waits for the client again.
type session struct {
	a       *Application
	client  *socket
	commits poller
	lead    *lead
	server  *server
	backend *backend
	run     []step // requests that are read and not yet executed
	out     []byte
	// unproven: out depends on something that was read after the last decision. Another replica
	// may lead by now, so one more command must be decided before out is sent.
	unproven bool
}

// errQuit ends a session at the client's request.
var errQuit = errors.New("quit")

// Serve serves a client of the leader.
func (a *Application) Serve(client net.Conn) {
	server, lead := a.server.Load(), a.lead.Load()
	if lead == nil {
		return
	}
	conn, err := server.connect()
	if err != nil {
		return
	}
	s := &session{a: a, lead: lead, server: server, commits: poller{busy: &a.busy}}
	s.client = newSocket(client, &a.busy)
	s.client.idles = true
	toServer := newSocket(conn, &a.busy)
	s.backend = newBackend(toServer, &server.clock)
	disconnect := func() {
		s.client.close()
		toServer.close()
	}
	defer disconnect()
	defer context.AfterFunc(lead, disconnect)()
	a.served.Add(1)
	defer a.served.Add(-1)
	a.busy.Add(1)
	defer a.busy.Add(-1)
	in := bufio.NewReaderSize(s, maxLine)
	if first, err := in.Peek(1); err == nil && first[0] == binaryRequest {
		s.refuseBinary(in)
		return
	}
	for err == nil {
		var r request
		if r, err = readRequest(in); err == nil {
			err = s.execute(&r)
		}
	}
	switch err {
	case errLongLine:
		s.collect(new(answerWith(lineTooLong)))
		s.hangUp()
	case errQuit:
		s.hangUp()
	}
}

// Read reads from the client, after it has sent the answers that the client may be waiting for.
func (s *session) Read(b []byte) (int, error) {
	if err := s.flush(); err != nil {
		return 0, err
	}
	return s.client.Read(b)
}

// execute executes one request, or adds it to the run. After an error the client gets no answer.
func (s *session) execute(r *request) (err error) {
	if s.server.feed.plainKeysOnly && r.meta.has('b') {
		*r = answerWith("CLIENT_ERROR the flag b is not replicated")
	}
	if r.joinsRun() {
		s.collect(r)
		if len(s.run) < maxRun {
			return nil
		}
		return s.finishRun()
	}
	if err := s.finishRun(); err != nil {
		return err
	}
	var done result
	switch r.action {
	case actionQuit:
		return errQuit
	case actionAsk:
		r.line, err = "", s.ask(r.line)
	case actionRetrieve:
		r.line, err = s.retrieve(r)
	case actionMeta:
		done, err = s.look(r.change.key, r.meta.has('v'), !r.meta.has('u'))
	case actionFlush:
		r.line, err = "OK", s.flushAll()
	}
	if err != nil {
		return err
	}
	s.answer(r, &done)
	return s.sendIfFull()
}

// ask passes on a command that concerns no item.
func (s *session) ask(command string) (err error) {
	s.unproven = true
	s.out, err = s.backend.ask(s.out, command)
	return err
}

func (s *session) say(line string) { s.out = append(append(s.out, line...), "\r\n"...) }

// beginRead waits until the server has executed all decided commands, among them those of earlier
// leaders.
func (s *session) beginRead() error {
	s.unproven = true
	return s.server.feed.catchUp(s.lead)
}

// flush executes all requests that were read, and sends their answers.
func (s *session) flush() error {
	if err := s.finishRun(); err != nil {
		return err
	}
	return s.send()
}

func (s *session) sendIfFull() error {
	if len(s.out) < maxOutput {
		return nil
	}
	return s.send()
}

// send sends the answers, when it is sure that they were current. The caller holds no key's lock,
// because the client may not read.
func (s *session) send() error {
	if len(s.out) == 0 {
		return nil
	}
	if s.unproven {
		if _, err := s.decide(appendCommand(nil, nil), 1); err != nil {
			return err
		}
	}
	_, err := s.client.Write(s.out)
	s.out = s.out[:0]
	if cap(s.out) > 2*maxOutput {
		s.out = nil
	}
	return err
}

// lingerTimeout bounds the wait for a client to close its side.
const lingerTimeout = time.Second

// hangUp sends the last answers, and discards the client's input for a moment. Closing with unread
// input would reset the connection, and the client could lose the answers.
func (s *session) hangUp() {
	if s.flush() == nil && s.client.closeWrite() == nil {
		s.client.setReadDeadline(time.Now().Add(lingerTimeout))
		_, _ = io.Copy(io.Discard, s.client)
	}
}
