package eventloop

import (
	"maps"
	"time"
)

// Under overload, a firm's requests wait first in the inbox, and then unread in its connections and
// their sockets. No request carries its time of arrival, because that would cost every order. The
// waits are found by sampling:
//
//  1. At each tick, a connection that has input left over from earlier steps notes its firm.
//  2. Once per backlogEvery, the replica's loop notes how many commands each waiting firm has put
//     into the inbox so far.
//  3. A firm's backlog lasts from one sample to the next if step 1 has noted the firm in between,
//     or if some of the commands of step 2 are still in the inbox.

// backlogEvery is the time between two samples, in ns. It covers at least two ticks.
const backlogEvery = int64(250 * time.Millisecond)

// Backlog describes the waiting requests of one firm.
type Backlog struct {
	// Since is the time of the first sample of this backlog, in monotonic ns. The firm has had
	// requests waiting at every sample since then.
	Since int64
	// Queued counts the firm's commands in the inbox. Further requests may be unread.
	Queued int
	// put is the value that Inbox.put had for the firm at the last sample.
	put uint32
}

// backlogs is the state of the sampling.
type backlogs struct {
	// unread has the firms that step 1 has noted since the last sample. Inbox.filling guards it.
	unread map[uint16]bool
	// Only the replica's loop uses the last sample and its time.
	of        map[uint16]Backlog
	sampledAt int64
}

// noteUnread is step 1. It must be called before the step looks for new input.
func (c *Conn) noteUnread() {
	if c.session == 0 || len(c.commands)+len(c.input) == 0 && !c.socket.hasInput {
		return
	}
	q := c.group.Inbox
	q.filling.Lock()
	defer q.filling.Unlock()
	q.backlogs.unread[q.Firm(c.session)] = true
}

// Backlogs returns the backlogs of the last sample by firm, and takes a new sample if one is due.
// The caller must not change the map. Only the replica's loop may call it.
func (q *Inbox) Backlogs(now int64) map[uint16]Backlog {
	b := &q.backlogs
	if now-b.sampledAt < backlogEvery {
		return b.of
	}
	b.sampledAt = now
	q.filling.Lock()
	defer q.filling.Unlock()
	maps.DeleteFunc(b.of, func(firm uint16, old Backlog) bool {
		return !b.unread[firm] && int32(old.put-q.firms[firm].taken) <= 0
	})
	for firm := range b.unread {
		q.sample(firm, now)
	}
	clear(b.unread)
	for f := q.firstTurn; f != nil; f = f.nextTurn {
		q.sample(q.firmOfList(f), now)
	}
	last := uint16(MaxFirms)
	for at := max(q.linked, q.head); at < q.tail.Load(); at++ {
		if firm := q.links[at&q.mask].firm; firm != last {
			q.sample(firm, now)
			last = firm
		}
	}
	return b.of
}

// sample is step 2 for one firm. The caller must hold q.filling.
func (q *Inbox) sample(firm uint16, now int64) {
	if old, lasts := q.backlogs.of[firm]; lasts {
		now = old.Since
	}
	put := q.put[firm]
	q.backlogs.of[firm] = Backlog{Since: now, Queued: int(put - q.firms[firm].taken), put: put}
}

// firmOfList returns the firm whose waiting commands are in a list, which must not be empty.
func (q *Inbox) firmOfList(f *firmList) uint16 {
	if f.len > 0 {
		return q.links[f.first].firm
	}
	return q.Firm(f.moved[0].Session)
}
