package redis

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"time"

	"exchange/consensus/replica"
)

// A state is
//
//	u64 offset of the decided stream, u64 offset up to which redis-server has executed it,
//	u32 length and bytes of a part of the stream that goes on in the next payload,
//	u32 length and commands of the definitions, if there are any,
//	a snapshot of redis-server, as in its own files
//
// little endian. A leader's redis-server has executed more than is decided; the state counts only
// once that is decided too.

const (
	stateHeader = 8 + 8 + 4
	// loadPatience bounds the wait for redis-server to load a state.
	loadPatience = time.Hour
	copyPatience = time.Minute
	copyEvery    = 200 * time.Microsecond
)

var errSaving = errors.New("redis-server still saves its state for another replica; try again")

// state is the state of redis-server, which it saves itself, in a child process.
type state struct {
	a       *Application
	lead    *lead // nil: a follower's
	decided uint64
	has     uint64
	partial []byte
	defines []byte
	from    *connection
}

// State gives the state after the last applied payload.
func (a *Application) State(string) (replica.State, error) {
	if trouble := a.server.Trouble(); trouble != "" {
		return nil, errors.New(trouble)
	}
	decided, alone, err := a.feed.position()
	if err != nil {
		return nil, err
	}
	s := &state{a: a, decided: decided, partial: append([]byte(nil), a.partial...), defines: a.defines.encode()}
	if alone {
		s.lead = a.lead
	}
	return s, nil
}

// Copy lets redis-server begin to save. From then on it may continue.
func (s *state) Copy() (err error) {
	if !s.a.saving.TryLock() {
		return errSaving
	}
	defer func() {
		if err != nil {
			s.close()
		}
	}()
	s.from, err = s.a.server.connect()
	if err != nil {
		return err
	}
	if s.lead == nil {
		if err := s.executed(); err != nil {
			return err
		}
	}
	if v := s.a.server.version.Load(); v.product == valkey && v.major >= 8 {
		// Valkey would save in an older format for a replica of unknown version, or refuse to.
		if _, err := s.from.ask("REPLCONF", "version", v.number()); err != nil {
			return err
		}
	}
	answer, err := s.from.ask("PSYNC", "?", "-1")
	if err != nil {
		return err
	}
	words := strings.Fields(fmt.Sprint(answer))
	if len(words) != 3 || words[0] != "FULLRESYNC" {
		return fmt.Errorf("redis-server does not save its state: %v", answer)
	}
	s.has, err = strconv.ParseUint(words[2], 10, 64)
	if err != nil {
		return err
	}
	if s.has < s.decided || s.lead == nil && s.has != s.decided {
		return fmt.Errorf("redis-server saves its state at offset %d and not at %d", s.has, s.decided)
	}
	return nil
}

// executed waits until redis-server has executed what was decided. Nothing is applied meanwhile.
func (s *state) executed() error {
	for until := time.Now().Add(copyPatience); time.Now().Before(until); time.Sleep(copyEvery) {
		at, _, _, err := s.from.offset()
		if err != nil {
			return err
		}
		if at == s.decided {
			return s.from.checkApplied()
		}
	}
	return fmt.Errorf("redis-server has not executed the committed stream within %v", copyPatience)
}

func (s *state) close() {
	if s.from != nil {
		s.from.Close()
	}
	s.a.saving.Unlock()
}

// WriteTo writes the state when redis-server has saved it.
func (s *state) WriteTo(w io.Writer) (n int64, err error) {
	defer s.close()
	head := binary.LittleEndian.AppendUint64(make([]byte, 0, stateHeader+len(s.partial)), s.decided)
	head = binary.LittleEndian.AppendUint64(head, s.has)
	head = append(binary.LittleEndian.AppendUint32(head, uint32(len(s.partial))), s.partial...)
	if len(s.defines) > 0 {
		head = append(binary.LittleEndian.AppendUint32(head, uint32(len(s.defines))), s.defines...)
	}
	if n, err := w.Write(head); err != nil {
		return int64(n), err
	}
	_ = s.from.SetDeadline(time.Now().Add(loadPatience))
	size, err := s.size()
	if err != nil {
		return int64(len(head)), err
	}
	n, err = io.CopyN(w, s.from.in, size)
	if err == nil {
		err = s.confirm()
	}
	return n + int64(len(head)), err
}

// size reads how long the snapshot is. Until it is saved, redis-server sends empty lines.
func (s *state) size() (int64, error) {
	for {
		line, err := readLine(s.from.in)
		if err != nil {
			return 0, fmt.Errorf("redis-server saves its state: %w", err)
		}
		if line == "" {
			continue
		}
		if line[0] != '$' {
			return 0, fmt.Errorf("redis-server saves its state: %s", line)
		}
		return strconv.ParseInt(line[1:], 10, 64)
	}
}

// confirm waits until everything that a leader's state has is decided.
func (s *state) confirm() error {
	for until := time.Now().Add(copyPatience); s.lead != nil; time.Sleep(copyEvery) {
		s.a.feed.mu.Lock()
		decided := s.a.feed.decided
		s.a.feed.mu.Unlock()
		if decided >= s.has && s.lead.Err() == nil {
			return nil
		}
		if s.lead.Err() != nil || time.Now().After(until) {
			return errors.New("the state has something that may never be committed")
		}
	}
	return nil
}

// Stage loads the state of another replica into redis-server, in place of its own.
func (a *Application) Stage() replica.Staged { return staged{a} }

type staged struct{ a *Application }

func (staged) Has() string { return "" }

// Restore lets redis-server load a state.
func (s staged) Restore(from io.Reader) error {
	if err := s.restore(from); err != nil {
		return fmt.Errorf("%w: %w", replica.ErrStaged, err)
	}
	return nil
}

func (s staged) restore(from io.Reader) error {
	a := s.a
	in := bufio.NewReaderSize(from, 1<<16)
	var head [stateHeader]byte
	if _, err := io.ReadFull(in, head[:]); err != nil {
		return err
	}
	decided, has := binary.LittleEndian.Uint64(head[:]), binary.LittleEndian.Uint64(head[8:])
	partial, err := io.ReadAll(io.LimitReader(in, int64(binary.LittleEndian.Uint32(head[16:]))))
	if err != nil {
		return err
	}
	defines, err := readDefinitions(in)
	if err != nil {
		return err
	}
	if err := a.checkFormat(in); err != nil {
		return err
	}
	// Its length comes first, and its end says whether it is complete. So it is a file in between.
	file, err := os.CreateTemp(a.server.Dir, "state-")
	if err != nil {
		return err
	}
	defer file.Close()
	if err := os.Remove(file.Name()); err != nil {
		return err
	}
	size, err := io.Copy(file, in)
	if err != nil {
		return err
	}
	if _, err := file.Seek(0, io.SeekStart); err != nil {
		return err
	}
	if err := a.renew(); err != nil {
		return err
	}
	if err := a.defines.decode(defines); err != nil {
		return err
	}
	a.partial = partial
	return a.load(&load{rdb: file, size: size, at: has, done: make(chan error, 1)}, decided)
}

// readDefinitions reads those of a state. There are none if the snapshot follows at once: no
// definitions are as long as its first bytes would say.
func readDefinitions(in *bufio.Reader) ([]byte, error) {
	begins, err := in.Peek(snapshotHeader)
	if err != nil || snapshotFormat(begins) != 0 {
		return nil, err
	}
	size := binary.LittleEndian.Uint32(begins)
	_, _ = in.Discard(4)
	return io.ReadAll(io.LimitReader(in, int64(size)))
}

// renew replaces redis-server if its data was discarded.
func (a *Application) renew() error {
	if a.server.Discarded() == nil {
		return nil
	}
	a.feed.abandon()
	_, err := a.server.Renew()
	if err == nil {
		err = a.server.await()
	}
	if err != nil {
		a.server.Fail(err)
	}
	return err
}

// load replaces the data of redis-server, and waits until that is done.
func (a *Application) load(l *load, decided uint64) error {
	c, err := a.server.connect()
	if err != nil {
		return err
	}
	defer c.Close()
	// It connects at once only if it was no replica. And this ends a connection that it has begun.
	if _, err := c.ask("REPLICAOF", "NO", "ONE"); err != nil {
		return err
	}
	a.feed.replace(l, decided)
	if _, err := c.ask("REPLICAOF", "127.0.0.1", a.port); err != nil {
		return err
	}
	select {
	case err = <-l.done:
	case <-time.After(followPatience):
		err = errors.New("it does not connect")
		if a.feed.loading() {
			err = <-l.done
		}
	}
	if err != nil {
		return fmt.Errorf("redis-server takes the state: %w", err)
	}
	for until := time.Now().Add(loadPatience); time.Now().Before(until); time.Sleep(time.Millisecond) {
		at, _, connected, err := c.offset()
		var refused errReply
		if err != nil && !errors.As(err, &refused) {
			return err
		}
		if err == nil && connected && at >= l.at {
			return nil
		}
		if err := a.server.Discarded(); err != nil {
			return err
		}
	}
	return errors.New("redis-server does not load the state")
}

// Apply takes the stream that was decided since.
func (s staged) Apply(payload []byte) error {
	for !s.a.feed.room() {
		if err := s.a.server.Discarded(); err != nil {
			return fmt.Errorf("%w: %w", replica.ErrStaged, err)
		}
		time.Sleep(time.Millisecond)
	}
	s.a.Apply(payload)
	if s.a.feed.becameStale() {
		return fmt.Errorf("%w: it has something that was never committed", replica.ErrStaged)
	}
	return nil
}

// Install has nothing left to do.
func (staged) Install() error { return nil }
