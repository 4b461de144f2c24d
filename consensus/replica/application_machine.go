package replica

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"

	"exchange/consensus/replica/thread"
	"exchange/internal/planted"
)

// Machine is the simple form of an application: commands come from any goroutine, and each gets an
// answer. The state must depend on the commands alone.
type Machine interface {
	// Apply executes the next command, on every replica, and gives the answer. The command is valid
	// until Apply returns, and so is the answer until the next one.
	Apply(command []byte) (answer []byte)
	// Snapshot writes the state; nothing is applied meanwhile.
	Snapshot(w io.Writer) error
	// Restore replaces the state by one that Snapshot wrote; nothing is applied meanwhile.
	Restore(r io.Reader) error
}

// Copier is implemented by a Machine whose state takes long to write. Then commands continue
// meanwhile.
type Copier interface {
	// Copy returns what writes the state, in place of Snapshot. WriteTo runs while later commands
	// are applied, and may write a part of the state before such a command, and another behind it.
	// A replica that restores it applies all commands behind Copy again: the result must be the
	// same.
	Copy() (io.WriterTo, error)
}

var (
	// ErrUnknown: this replica lost the leadership before the answer. The command may have been
	// executed, or may still be.
	ErrUnknown = errors.New("replica: the leadership ended before the answer; the command may or may not be executed: check before you repeat it")
	// ErrTooLong: the command is longer than MaxCommand.
	ErrTooLong = fmt.Errorf("replica: command too long: at most %d bytes", MaxCommand)
)

const (
	// MaxCommand bounds a command, bytes. One that is longer than a log entry goes through the log
	// in parts.
	MaxCommand = 64 << 20
	// maxWaiting bounds the commands that wait to be proposed, bytes, but for one that is longer.
	// Execute waits for room.
	maxWaiting = 4 << 20
	// partFollows marks a part of a command that another part follows.
	partFollows = 1 << 31
	partHeader  = 4
	// maxEnded bounds the ended calls that are kept before others that wait.
	maxEnded = 1024
)

// Service runs a Machine on a Replica.
type Service struct {
	machine Machine
	replica *Replica
	clients *Clients

	mu      sync.Mutex
	room    *sync.Cond // for Execute
	open    bool
	waiting []*call
	bytes   int // of their commands

	// The loop's.
	leads   bool
	woke    bool    // a caller, in this turn
	sending []*call // taken from waiting; the first may be proposed in part
	sent    int     // so many bytes of the first
	under   []*call // proposed; those from applied on were not applied yet,
	applied int
	ended   int    // and those before this one have their answer
	partial []byte // of a command whose last part has not been applied

	released uint64 // entries up to here are
}

// call is one command on its way.
type call struct {
	command []byte
	answer  []byte
	index   uint64 // of the entry with its last part
	err     error
	done    chan struct{}
}

func (c *call) end(err error) {
	c.err = err
	c.done <- struct{}{}
}

var calls = sync.Pool{New: func() any { return &call{done: make(chan struct{}, 1)} }}

// OpenMachine joins the cluster. Nothing runs before Run of the Service's Replica.
func OpenMachine(cfg Config, m Machine) (*Service, error) {
	s := NewService(m)
	r, err := Open(cfg, s)
	s.Attach(r)
	return s, err
}

// Attach connects the Service with the replica that it was opened as an Application of, and returns
// the clients that it serves. OpenMachine does that itself.
func (s *Service) Attach(r *Replica) *Clients {
	s.replica, s.clients.replica = r, r
	return s.clients
}

// NewService is for a program that opens the replica itself; others call OpenMachine.
func NewService(m Machine) *Service {
	s := &Service{machine: m, clients: NewClients(nil)}
	s.room = sync.NewCond(&s.mu)
	return s
}

// Replica is what the machine runs on.
func (s *Service) Replica() *Replica { return s.replica }

// Run serves until Stop of the Replica, or until it cannot go on.
func (s *Service) Run() error {
	err := s.replica.Run()
	s.stopLeading()
	return err
}

// Execute has the command decided and executed on every replica, and appends its answer behind dst.
// Only the leader executes commands: with ErrNotLeader it was not executed, with ErrUnknown it may
// have been. Any goroutine may call it.
func (s *Service) Execute(dst, command []byte) ([]byte, error) {
	if len(command) > MaxCommand {
		return dst, ErrTooLong
	}
	c := calls.Get().(*call)
	c.command, c.answer = command, dst
	if !s.put(c) {
		return dst, ErrNotLeader
	}
	s.replica.Wake()
	<-c.done
	answer, err := c.answer, c.err
	c.command, c.answer = nil, nil
	calls.Put(c)
	if err != nil {
		return dst, err // there may be an answer that is not released
	}
	return answer, nil
}

// put queues a command for the loop; false: this replica is not the leader.
func (s *Service) put(c *call) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.open && s.bytes > 0 && s.bytes+len(c.command) > maxWaiting {
		s.room.Wait()
	}
	if s.open {
		s.waiting, s.bytes = append(s.waiting, c), s.bytes+len(c.command)
	}
	return s.open
}

// Apply takes a decided payload: commands, each in one part or more, of a length and bytes.
func (s *Service) Apply(payload []byte) {
	if len(payload) == 0 {
		s.partial = s.partial[:0]
	}
	for len(payload) > 0 {
		size := binary.LittleEndian.Uint32(payload)
		n := partHeader + int(size&^partFollows)
		command := payload[partHeader:n]
		payload = payload[n:]
		if size&partFollows != 0 || len(s.partial) > 0 {
			s.partial = append(s.partial, command...)
			command = s.partial
		}
		if size&partFollows != 0 {
			continue
		}
		answer := s.machine.Apply(command)
		s.partial = s.partial[:0]
		if s.leads {
			c := s.under[s.applied]
			s.applied++
			c.answer, c.index = append(c.answer, answer...), s.replica.applied.Index
			s.answer()
		}
	}
}

// Released lets the answers go that follow from entries up to the index.
func (s *Service) Released(index uint64) {
	s.released = index
	s.answer()
}

// answer ends the calls whose entry is released.
func (s *Service) answer() {
	for s.ended < s.applied && (s.under[s.ended].index <= s.released || planted.Bug("answer before its entry is released")) {
		s.ended++
		s.under[s.ended-1].end(nil)
		s.woke = true
	}
	switch {
	case s.ended == len(s.under):
		s.under, s.applied, s.ended = s.under[:0], 0, 0
	case s.ended >= maxEnded:
		s.under = slices.Delete(s.under, 0, s.ended)
		s.applied, s.ended = s.applied-s.ended, 0
	}
}

// Lead admits commands and clients.
func (s *Service) Lead() {
	s.leads = true
	s.mu.Lock()
	s.open = true
	s.mu.Unlock()
	s.clients.Admit()
}

// Follow ends the commands that wait.
func (s *Service) Follow(string) bool {
	s.stopLeading()
	return true
}

func (s *Service) stopLeading() {
	s.mu.Lock()
	waiting := s.waiting
	s.open, s.waiting, s.bytes = false, nil, 0
	s.room.Broadcast()
	s.mu.Unlock()
	if s.sent > 0 {
		s.under, s.sending = append(s.under, s.sending[0]), s.sending[1:]
	}
	for _, c := range s.under[s.ended:] {
		c.end(ErrUnknown)
	}
	for _, c := range append(s.sending, waiting...) {
		c.end(ErrNotLeader)
	}
	s.leads, s.under, s.applied, s.ended, s.sending, s.sent = false, nil, 0, 0, nil, 0
	s.clients.Dismiss()
}

// Propose puts waiting commands into a payload.
func (s *Service) Propose(_ int64, dst []byte, room int) []byte {
	if len(s.sending) == 0 {
		s.mu.Lock()
		s.sending, s.waiting, s.bytes = s.waiting, s.sending, 0
		s.room.Broadcast()
		s.mu.Unlock()
	}
	sent := 0 // whole commands
	for _, c := range s.sending {
		rest := c.command[s.sent:]
		if room < partHeader+min(len(rest), 1) {
			break
		}
		n := min(len(rest), room-partHeader)
		size := uint32(n)
		if n < len(rest) {
			size |= partFollows
		}
		dst = append(binary.LittleEndian.AppendUint32(dst, size), rest[:n]...)
		room -= partHeader + n
		if n < len(rest) {
			s.sent += n
			break
		}
		s.under, s.sent = append(s.under, c), 0
		sent++
	}
	s.sending = slices.Delete(s.sending, 0, sent)
	return dst
}

// Room tells whether the machine has room for commands, if it is Paced.
func (s *Service) Room() bool {
	paced, ok := s.machine.(Paced)
	return !ok || paced.Room()
}

// Turn lets the callers run that have their answer.
func (s *Service) Turn(int64) bool {
	if s.woke {
		s.woke = false
		thread.PassOn()
	}
	return false
}

// Rest tells whether nothing waits.
func (s *Service) Rest() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.waiting) == 0
}

// State gives the machine's state, and the parts of a command that is not complete.
func (s *Service) State(string) (State, error) {
	return &machineState{machine: s.machine, partial: bytes.Clone(s.partial)}, nil
}

type machineState struct {
	machine Machine
	partial []byte
	copied  io.WriterTo
}

func (m *machineState) Copy() (err error) {
	if c, ok := m.machine.(Copier); ok {
		m.copied, err = c.Copy()
		return err
	}
	b := new(bytes.Buffer)
	m.copied = b
	return m.machine.Snapshot(b)
}

func (m *machineState) WriteTo(w io.Writer) (int64, error) {
	head := append(binary.LittleEndian.AppendUint32(nil, uint32(len(m.partial))), m.partial...)
	if n, err := w.Write(head); err != nil {
		return int64(n), err
	}
	n, err := m.copied.WriteTo(w)
	return n + int64(len(head)), err
}

// Stage restores in place: nothing is applied to a machine whose replica needs a state.
func (s *Service) Stage() Staged { return stagedMachine{s} }

type stagedMachine struct{ s *Service }

func (stagedMachine) Has() string { return "" }

func (m stagedMachine) Restore(r io.Reader) error {
	var size [4]byte
	if _, err := io.ReadFull(r, size[:]); err != nil {
		return err
	}
	partial, err := io.ReadAll(io.LimitReader(r, int64(binary.LittleEndian.Uint32(size[:]))))
	if err != nil {
		return err
	}
	m.s.partial = partial
	return m.s.machine.Restore(r)
}

func (m stagedMachine) Apply(payload []byte) error {
	m.s.Apply(payload)
	return nil
}

func (stagedMachine) Install() error { return nil }
