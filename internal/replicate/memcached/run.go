package memcached

import (
	"cmp"
	"hash/maphash"
	"slices"
	"sync"
)

// A run is the writes that a client has sent without waiting for their answers. They share a
// proposal, and so usually one entry of the log. The session
//
//  1. collects requests until it would wait for the client, or a request reads items,
//  2. takes the first requests, up to one that depends on another of them,
//  3. locks their keys, and works out what each changes (change.go),
//  4. has all those changes decided and executed at once, and unlocks the keys,
//  5. collects the answers in the order of the requests, and continues with step 2.
//
// No key is locked while the session waits for its client.

// step is a request of a run, with what became of it.
type step struct {
	request
	done result
}

// changes reports whether the request may change one item.
func (r *request) changes() bool {
	if r.action == actionMeta {
		return r.meta.name != "mg" || r.change.expires
	}
	return r.action == actionChange || r.action == actionEvict
}

// joinsRun reports whether the request can wait in a run. A request that only gets a fixed answer
// can, so that mn or a mistake does not cost an entry.
func (r *request) joinsRun() bool { return r.changes() || r.action == actionAnswer }

// isBlind reports whether neither the change nor its answer depends on the stored item. The order
// of the log alone then decides between such changes of one key.
func (c *change) isBlind() bool { return c.mode == modeSet && !c.needsID }

// runs has the memory of finished runs, so that an idle session keeps none.
var runs = sync.Pool{New: func() any { return new([maxRun]step) }}

// collect adds a request to the run, which must have room.
func (s *session) collect(r *request) {
	if s.run == nil {
		s.run = runs.Get().(*[maxRun]step)[:0]
	}
	s.run = append(s.run, step{request: *r})
}

// finishRun executes the collected requests, and collects their answers.
func (s *session) finishRun() error {
	for rest := s.run; len(rest) > 0; {
		n, err := s.apply(independent(rest))
		if err != nil {
			return err
		}
		for i := range rest[:n] {
			s.answer(&rest[i].request, &rest[i].done)
		}
		clear(rest[:n]) // the values may be large
		rest = rest[n:]
		if err := s.sendIfFull(); err != nil {
			return err
		}
	}
	if s.run != nil {
		runs.Put((*[maxRun]step)(s.run[:maxRun]))
		s.run = nil
	}
	return nil
}

// independent returns the first steps, among which only blind changes share a key. The server has
// none of their changes until all are decided, so a step could not read what an earlier one did.
func independent(steps []step) []step {
	allBlind := true
	for n := range steps {
		if !steps[n].changes() {
			continue
		}
		c := &steps[n].change
		allBlind = allBlind && c.isBlind()
		if allBlind {
			continue
		}
		for i := range steps[:n] {
			if earlier := &steps[i].change; earlier.key == c.key && !(earlier.isBlind() && c.isBlind()) {
				return steps[:n]
			}
		}
	}
	return steps
}

// apply executes the first of some independent steps, at least one, and returns how many. After an
// error the client gets no answer.
func (s *session) apply(steps []step) (n int, err error) {
	n, refused, err := s.applyLocked(steps)
	// The other replicas may have stored what this server has refused, so they remove it too. No
	// item has the id 0, so the removal spares a key that a later set has filled meanwhile.
	for _, key := range refused {
		if err == nil {
			removal := request{action: actionChange, change: change{mode: modeDeleteIfSame, key: key}}
			_, _, err = s.applyLocked([]step{{request: removal}})
		}
	}
	return n, err
}

// applyLocked is apply while the keys are locked. It also returns the keys whose new items this
// server has refused.
func (s *session) applyLocked(steps []step) (n int, refused []string, err error) {
	locks := locksOf(steps)
	s.a.lock(locks)
	defer s.a.unlock(locks)
	var commands []byte
	proposed := make([]*step, 0, len(steps)) // the step of each command
	for ; n < len(steps) && len(commands) < maxProposal; n++ {
		st := &steps[n]
		if !st.changes() {
			continue
		}
		st.done, err = s.workOut(&st.change)
		if err != nil {
			return 0, nil, err
		}
		if i, kind := st.change.command(&st.done); i != nil {
			commands = i.appendWithLength(commands, kind)
			proposed = append(proposed, st)
		}
	}
	if len(proposed) == 0 {
		return n, nil, nil
	}
	refusals, err := s.decide(commands, len(proposed))
	for i := 0; i < len(proposed) && err == nil; i++ {
		switch c, done := &proposed[i].change, &proposed[i].done; {
		case c.mode.deletes():
		// To the client of a touch, a refusal looks like an eviction after the command.
		case refusals[i] != "" && c.mode != modeTouch:
			*done = result{outcome: failed, fault: refusals[i]}
			refused = append(refused, c.key)
		case c.needsID:
			err = s.readNewID(c.key, done)
		}
	}
	return n, refused, err
}

// keyLock names the lock of a stripe of keys. Blind changes share it. Any other change holds it
// alone, from before it reads the item until the server has executed the change.
type keyLock struct {
	stripe uint16
	shared bool
}

// locksOf returns the locks that some steps need, each once. They are in ascending order, so two
// sessions never wait for each other.
func locksOf(steps []step) []keyLock {
	locks := make([]keyLock, 0, len(steps))
	for i := range steps {
		if c := &steps[i].change; steps[i].changes() {
			locks = append(locks, keyLock{stripeOf(c.key), c.isBlind()})
		}
	}
	slices.SortFunc(locks, func(a, b keyLock) int { return cmp.Compare(a.stripe, b.stripe) })
	merged := locks[:0]
	for _, l := range locks {
		if last := len(merged) - 1; last >= 0 && merged[last].stripe == l.stripe {
			merged[last].shared = merged[last].shared && l.shared
		} else {
			merged = append(merged, l)
		}
	}
	return merged
}

func (a *Application) lock(locks []keyLock) {
	a.all.RLock()
	for _, l := range locks {
		if l.shared {
			a.keys[l.stripe].RLock()
		} else {
			a.keys[l.stripe].Lock()
		}
	}
}

func (a *Application) unlock(locks []keyLock) {
	for _, l := range locks {
		if l.shared {
			a.keys[l.stripe].RUnlock()
		} else {
			a.keys[l.stripe].Unlock()
		}
	}
	a.all.RUnlock()
}

// stripes is the number of locks that all keys share.
const stripes = 1 << 12

var stripeSeed = maphash.MakeSeed()

func stripeOf(key string) uint16 { return uint16(maphash.String(stripeSeed, key) % stripes) }
