package simulate

import (
	"math/rand/v2"
	"time"
)

// habits are what clients do with their sessions besides entering orders. Half of the seeds have
// some. They are drawn from a source of their own: a seed without them does not change when they
// do.
type habits struct {
	rng *rand.Rand
	// resets: clients reset their sequence numbers inside the session.
	resets bool
	// doubles: a second program logs on as the same client (duplicate_logon.go).
	doubles bool
	// crowd is how many other clients return with each client, and have their passwords checked
	// before or after its own (crowd.go).
	crowd int
}

// crowdSize is how many clients return together.
const crowdSize = 1000

func drawHabits(seed uint64, o *Options) habits {
	h := habits{rng: rand.New(rand.NewPCG(seed, 0x6861))}
	if o.Small || o.only != nil || h.rng.IntN(2) == 0 {
		return h
	}
	h.resets, h.doubles = h.rng.IntN(2) == 0, h.rng.IntN(2) == 0
	if h.rng.IntN(4) == 0 {
		h.crowd = crowdSize
	}
	return h
}

// maxResets bounds the resets of one client.
const maxResets = 4

// renumber is a client's part in resets inside the session.
type renumber struct {
	resets int
	// asked: a reset was asked for and not answered. cut: and the connection was lost since, so
	// that nobody knows whether it was decided.
	asked, cut bool
}

// resetNumbers now and then resets a client's numbers, when it has no unanswered request.
func (s *fixSession) resetNumbers(wall int64) {
	if !s.c.w.habits.resets || s.numbers.asked || s.numbers.resets == maxResets || !s.idle() || s.c.w.habits.rng.IntN(32) > 0 {
		return
	}
	s.numbers.resets++
	s.numbers.asked = true
	s.c.w.came[resets]++
	s.c.w.say(0, "%s resets its numbers", s.c.name)
	s.ResetNumbers(wall)
	s.stored = len(s.c.operations)
	clear(s.bySeq)
}

// renumbered takes the answer to a reset. All that was numbered before it must have come, unless
// the connection was lost in between.
func (s *fixSession) renumbered() {
	c := s.c
	for n := uint64(1); s.numbers.asked && !s.numbers.cut && n <= c.ledger.last(c.generation); n++ {
		if n >= uint64(len(s.seen)) || !s.seen[n].received {
			c.w.violated("%s never got message %d (command %d), numbered before its numbers were reset", c.name, n,
				c.numbered(n).index)
		}
	}
	s.numbers.asked, s.numbers.cut = false, false
}

// graces is how long orders can outlive their client, from the moment at which its session ends.
func (p *plan) graces() int64 { return int64(p.grace + p.grace/2) }

// checkTime is how long the check of one password takes, two at a time.
const checkTime = 3 * time.Millisecond
