package replica

import (
	"math"
	"slices"
)

// maxReused is how many bytes of a command and its answer a Pipeline keeps for a later command.
const maxReused = 4 << 10

// Pipeline submits the commands of one client without waiting for each answer. They are executed in
// the order of Submit, which concurrent calls of Service.Execute cannot ensure. A Pipeline ends
// with the replica's leadership, or with its first ErrNotLeader. So no command is executed after an
// earlier one was lost. Only one goroutine at a time may use it.
type Pipeline struct {
	service *Service
	demoted int // the value of Service.demoted when the Pipeline was made, or -1 after a refusal

	// The field calls is a ring. It has the pending calls from the index first on, and then unused
	// calls. The loop ends calls in their order, so they can share one channel.
	calls          []*call
	first, pending int
	done           chan struct{}
	mustWake       bool
}

// Pipeline returns a new Pipeline. Make one for each client's connection.
func (s *Service) Pipeline() *Pipeline {
	s.mu.Lock()
	defer s.mu.Unlock()
	// The channel's elements need no memory, and the loop must never wait for room in it.
	return &Pipeline{service: s, demoted: s.demoted, done: make(chan struct{}, math.MaxInt32)}
}

// Submit queues a copy of the command, and waits only if the leader's queue is full. A sleeping
// replica continues when Answer is called, or after about 10 ms. So the commands that are submitted
// before that share their packets and syncs.
//
// After ErrNotLeader or ErrTooLong, the command is not executed, and gets no answer.
func (p *Pipeline) Submit(command []byte) error {
	if len(command) > MaxCommand {
		return ErrTooLong
	}
	if p.pending == len(p.calls) {
		p.calls = slices.Insert(p.calls, p.first, &call{pipeline: p, done: p.done})
		p.first = p.index(1)
	}
	c := p.calls[p.index(p.pending)]
	c.command, c.answer = append(c.command[:0], command...), c.answer[:0]
	if !p.service.put(c) {
		p.demoted = -1 // A follower may become the leader before the next command.
		return ErrNotLeader
	}
	p.pending++
	p.mustWake = true
	return nil
}

// Answer waits for the oldest unanswered command, and returns what Service.Execute would. Call it
// once for each Submit that has succeeded.
func (p *Pipeline) Answer(dst []byte) ([]byte, error) {
	if p.pending == 0 {
		panic("replica: Pipeline.Answer was called more often than Pipeline.Submit has succeeded")
	}
	if p.mustWake {
		p.mustWake = false
		p.service.replica.Wake()
	}
	<-p.done
	c := p.calls[p.first]
	p.first = p.index(1)
	p.pending--
	if c.err == nil {
		dst = append(dst, c.answer...)
	}
	if cap(c.command)+cap(c.answer) > maxReused {
		c.command, c.answer = nil, nil
	}
	return dst, c.err
}

// index returns the position in the ring that is n calls after the first.
func (p *Pipeline) index(n int) int {
	if at := p.first + n; at < len(p.calls) {
		return at
	}
	return p.first + n - len(p.calls)
}
