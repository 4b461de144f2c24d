package memcached

import (
	"sync/atomic"

	"exchange/consensus/replica"
	"exchange/internal/consensus/thread"
)

// A session waits three times for each request: for its client, for the commit, and for memcached.
// A goroutine that sleeps needs another thread to wake it, which often takes longer than the wait
// itself. So a session polls first, if such waits have been short and no other session has work.
// With several busy sessions the threads stay awake anyway, and polling would only delay them.

const (
	// pollFor is the longest wait that counts as short, and so bounds a poll, in ns.
	pollFor = replica.SpinFor
	// pollAfter is how many short waits must follow each other before the next wait polls. So a
	// slow client, a disk or a busy host rarely costs a poll in vain.
	pollAfter = 8
)

// poller decides whether one kind of wait polls. Only one goroutine uses it at a time.
type poller struct {
	busy  *atomic.Int32 // see Application.busy
	short int           // consecutive short waits, up to pollAfter
}

// wait polls with ready, and calls sleep unless ready has returned true.
func (p *poller) wait(ready func() bool, sleep func()) {
	began := replica.Now()
	if !p.poll(ready, began+pollFor) {
		sleep()
	}
	p.record(replica.Now() - began)
}

// poll reports whether ready has returned true. It gives up at the deadline.
func (p *poller) poll(ready func() bool, deadline int64) bool {
	if p.short < pollAfter {
		return false
	}
	for p.alone() && replica.Now() < deadline {
		if ready() {
			return true
		}
		thread.Yield() // the awaited thread may need this processor
	}
	p.short = 0
	return false
}

func (p *poller) alone() bool { return p.busy.Load() == 1 }

// record notes how long a wait took, in ns.
func (p *poller) record(took int64) {
	switch {
	case took >= pollFor || !p.alone():
		p.short = 0
	case p.short < pollAfter:
		p.short++
		if p.short == pollAfter {
			// This thread may be the one that has watched all sockets for the Go runtime. Another
			// thread must take that over, or other clients would be noticed only after 10 ms.
			thread.PassOn()
		}
	}
}
