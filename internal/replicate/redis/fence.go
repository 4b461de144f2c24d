package redis

import "exchange/internal/consensus/thread"

// A fence is what answers of redis-server wait for before a client gets them. They may show the
// effect of any command executed until then, so the replication stream must be decided up to the
// offset that redis-server has after it answered.
//
// If none of that stream is newer than the client's request, the answer could be out of date:
// another replica may lead by now. Then one more payload must be decided, which proves that this
// replica still leads. One fence serves all the clients that wait at a time.
type fence struct {
	seen   uint64 // how much of the stream was received before the latest request
	offset uint64 // what must be decided
	number uint64 // of the payload that must be decided; 0: any
	failed bool   // the lead ended first: the answer must not be sent
	over   bool   // nobody has to wait any more
	// done is closed then; nil: the loop waits, and looks at over.
	done chan struct{}
}

func (w *fence) finish() {
	w.over = true
	if w.done != nil {
		close(w.done)
	}
}

// fences are the fences of the present lead. The lock of effects protects them.
type fences struct {
	work     chan struct{} // there is a fence without an offset
	next     *fence        // it takes more clients
	placed   []*fence      // they wait
	proposed uint64        // payloads of this lead
	asked    uint64        // number of the payload that somebody waits for
	offset   uint64        // the stream is released up to here,
	number   uint64        // and the payloads up to this one
	defined  []defined     // for the log, besides the stream
}

// defined is a definition on its way to the loop.
type defined struct {
	command []byte
	decided *fence // waits for it; nil: for a later one
}

// unknown is the number of a payload that is not proposed yet.
const unknown = ^uint64(0)

func (f *fences) begin(offset uint64) {
	f.proposed, f.asked, f.number, f.offset = 0, 0, 0, offset
}

func (f *fences) end() {
	if f.next != nil {
		f.placed = append(f.placed, f.next)
	}
	for _, w := range f.placed {
		w.failed = true
		w.finish()
	}
	f.next, f.placed, f.defined = nil, nil, nil
}

// wait returns when an answer may be sent that was just received; false: never, since the lead has
// ended. seen is what was received of the stream before the client's latest request.
func (e *effects) wait(seen uint64) bool {
	e.mu.Lock()
	if !e.open {
		e.mu.Unlock()
		return false
	}
	if e.next == nil {
		e.next = &fence{done: make(chan struct{})}
		select {
		case e.work <- struct{}{}:
		default:
		}
	}
	w := e.next
	w.seen = max(w.seen, seen)
	e.mu.Unlock()
	<-w.done
	return !w.failed
}

// waitFor is like wait, for an answer that came before redis-server was at the offset.
func (e *effects) waitFor(offset, seen uint64) bool {
	e.worked()
	w := fence{seen: seen, done: make(chan struct{})}
	e.mu.Lock()
	if !e.open {
		e.mu.Unlock()
		return false
	}
	waits := e.fences.put(&w, offset)
	e.mu.Unlock()
	if waits {
		e.expect()
	}
	<-w.done
	return !w.failed
}

// fenceAt is waitFor for the loop, which does not wait. The lead has not ended.
func (e *effects) fenceAt(offset, seen uint64) *fence {
	e.worked()
	w := &fence{seen: seen}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.fences.put(w, offset)
	return w
}

// define returns when the definitions are decided; false: the lead ended first.
func (e *effects) define(all []definition) bool {
	w := &fence{number: unknown, done: make(chan struct{})}
	e.mu.Lock()
	if !e.open {
		e.mu.Unlock()
		return false
	}
	for _, d := range all {
		e.defined = append(e.defined, defined{command: appendCommand(nil, d.words...)})
	}
	e.defined[len(e.defined)-1].decided = w
	e.placed = append(e.placed, w)
	e.mu.Unlock()
	e.wake()
	<-w.done
	return !w.failed
}

// propose notes the number of the payload in which a definition ends.
func (e *effects) propose(d *defined, number uint64) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if d.decided != nil {
		d.decided.number = number
	}
}

// put gives a fence its offset, and tells whether it waits for the loop. The lock is held.
func (f *fences) put(w *fence, offset uint64) (waits bool) {
	w.offset = offset
	if offset <= w.seen {
		w.number = f.proposed + 1
		f.asked = w.number
	}
	waits = !w.passed(f)
	if waits {
		f.placed = append(f.placed, w)
	}
	return waits
}

// place asks redis-server for its offset and gives it to the fence that waits, again and again
// until the connection ends.
func (e *effects) place(c *connection) error {
	for {
		<-e.work
		e.mu.Lock()
		w := e.next
		e.next = nil
		open := e.open
		e.mu.Unlock()
		if !open {
			return nil
		}
		if w == nil {
			continue
		}
		offset, master, _, err := c.offset()
		e.mu.Lock()
		if !e.open || err != nil || !master {
			w.failed = true
			w.finish()
			e.mu.Unlock()
			return err
		}
		waits := e.fences.put(w, offset)
		e.mu.Unlock()
		if waits {
			e.expect()
		}
	}
}

// passed opens the fence if everything is released that it waits for.
func (w *fence) passed(f *fences) bool {
	if w.offset > f.offset || w.number > f.number {
		return false
	}
	w.finish()
	return true
}

// release opens the fences for which that is enough.
func (e *effects) release(offset, number uint64) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if !e.open {
		return
	}
	e.offset, e.number = offset, number
	left, woken := e.placed[:0], false
	for _, w := range e.placed {
		if !w.passed(&e.fences) {
			left = append(left, w)
		} else if w.done != nil {
			woken = true
		}
	}
	if woken {
		thread.PassOn()
	}
	clear(e.placed[len(left):])
	e.placed = left
}

// count numbers a payload that the loop proposes now. needed: it has a part of the stream, or a
// fence waits for any payload.
func (e *effects) count(some bool) (number uint64, needed bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	needed = e.open && (some || e.asked > e.proposed)
	if needed {
		e.proposed++
	}
	return e.proposed, needed
}
