package memcached

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"net"
	"sync"
)

// The feed's executor calls the methods in this file, without the lock. For each batch it
//
//  1. turns the first of the taken commands into requests,
//  2. sends the requests,
//  3. reads answers as long as they are successes, and
//  4. recovers if the server has refused a command.
//
// A waiter may stop after step 1 or during step 3. The feed's goroutine then continues there.

const (
	// maxBatch bounds the requests that are written before their answers are read, in bytes, apart
	// from the last request. It also bounds what is repeated after a refusal.
	maxBatch = 32 << 10
	// socketBuffer is how many bytes an empty Unix socket takes although nobody reads them. This is
	// the default of macOS. Linux takes more.
	socketBuffer = 8 << 10
)

// use makes the executor use a new connection.
func (f *feed) use(conn *net.UnixConn) {
	f.conn = newSocket(conn, f.server.busy)
	f.answers = bufio.NewReader(f.conn)
}

// tryBatch takes the steps that a waiter may take. It blocks only in a read, which interrupt ends.
func (f *feed) tryBatch() {
	f.beginBatch()
	if len(f.request) <= socketBuffer {
		f.send(f.conn)
		f.readSuccesses()
	}
}

// finishBatch executes a batch, up to a command that the server refuses. The server may have
// executed some later commands too. Each replaces or removes whole items, so repeating them in
// order gives the same result.
func (f *feed) finishBatch() error {
	if f.unanswered == 0 {
		f.beginBatch()
	}
	conn := f.conn
	if len(f.request) > socketBuffer {
		// The answers are read meanwhile, so that the server is never blocked.
		var sending sync.WaitGroup
		sending.Go(func() { f.send(conn) })
		defer sending.Wait()
	} else if len(f.request) > 0 {
		f.send(conn)
	}
	f.readSuccesses()
	if f.unanswered == 0 {
		return nil
	}
	// If the connection has failed, the answer is incomplete, and counts as a refusal.
	return f.recover(string(bytes.TrimSpace(f.peekAnswer())))
}

func (f *feed) beginBatch() {
	for rest := f.taken; len(rest) > 0 && len(f.request) < maxBatch; {
		var command []byte
		command, rest = cutCommand(rest)
		f.request = appendRequest(f.request, command)
		f.unanswered++
	}
}

func (f *feed) send(conn *socket) {
	if _, err := conn.Write(f.request); err != nil {
		_ = conn.closeWrite() // the server then ends the connection, which the reader notices
	}
	f.request = f.request[:0]
}

// readSuccesses consumes the batch's answers, up to the first that is a refusal or incomplete.
func (f *feed) readSuccesses() {
	var successes uint64
	for f.unanswered > 0 {
		answer := f.peekAnswer()
		if !isSuccess(answer) {
			break
		}
		_, _ = f.answers.Discard(len(answer))
		_, f.taken = cutCommand(f.taken)
		f.unanswered--
		successes++
	}
	f.advance(successes)
}

// peekAnswer waits for the next line, and leaves it in the buffer. After an error it returns the
// part of the line that has arrived.
func (f *feed) peekAnswer() []byte {
	for {
		arrived, _ := f.answers.Peek(f.answers.Buffered())
		if end := bytes.IndexByte(arrived, '\n'); end >= 0 {
			return arrived[:end+1]
		}
		if part, err := f.answers.Peek(len(arrived) + 1); err != nil {
			return part
		}
	}
}

func isSuccess(answer []byte) bool {
	switch string(answer) {
	case "STORED\r\n", "HD\r\n", "NF\r\n", "OK\r\n":
		return true
	}
	return false
}

// recover removes what a refused command would have replaced, and continues on a new connection,
// because the old one may be out of step. The command is the first of the taken ones.
func (f *feed) recover(answer string) error {
	_ = f.conn.closeWrite()
	_, _ = io.Copy(io.Discard, f.conn) // until the server executes nothing more from it
	f.conn.close()
	conn, err := f.server.dial()
	if err != nil {
		return err
	}
	f.use(conn)
	command, rest := cutCommand(f.taken)
	f.taken = rest
	f.unanswered = 0
	i, kind := decode(command)
	stale := []item{i}
	if kind == kindFlush {
		if stale, err = f.server.keys(); err != nil {
			return errors.Join(unexpected(answer), err)
		}
	}
	for _, i := range stale {
		if err := f.remove(i.key); err != nil {
			return errors.Join(unexpected(answer), err)
		}
	}
	f.log.Warn().Str("answer", answer).Int("bytes", len(i.value)).
		Msg("memcached refused a command; this replica has dropped the item")
	f.refuse(answer)
	f.advance(1)
	return nil
}

// remove deletes an item at once. A server that refuses that too does not take the key at all.
func (f *feed) remove(key string) error {
	if _, err := f.conn.Write(appendDelete(nil, key)); err != nil {
		return err
	}
	_, err := f.answers.ReadSlice('\n')
	return err
}
