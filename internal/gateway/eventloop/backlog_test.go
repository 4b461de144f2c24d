package eventloop

import (
	"testing"

	"exchange/book"
)

// wantBacklog takes the sample with the given number. since is the number of the backlog's first
// sample, or 0 if the firm is to have no backlog.
func wantBacklog(t *testing.T, q *Inbox, sample int64, firm uint16, since int64, queued int) {
	t.Helper()
	if b := q.Backlogs(sample * backlogEvery)[firm]; b.Since != since*backlogEvery || b.Queued != queued {
		t.Fatalf("sample %d: firm %d has %d queued since sample %d, want %d since %d",
			sample, firm, b.Queued, b.Since/backlogEvery, queued, since)
	}
}

func TestABacklogLastsWhileItsCommandsOutlastASample(t *testing.T) {
	q := newInbox(1024, func() {})
	q.SetFirm(1, 1)
	q.SetFirm(2, 2)
	take := func(n int) {
		for range n {
			q.Take(new(book.Command), 0)
		}
	}
	q.Put(commandsOf(1, 100)...)
	wantBacklog(t, q, 1, 1, 1, 100)
	// Firm 2 has a command in the inbox at every sample, but it is always a new one.
	for sample := int64(2); sample < 6; sample++ {
		take(10)
		q.Put(commandsOf(2, 1)...)
		wantBacklog(t, q, sample, 2, sample, 1)
	}
	wantBacklog(t, q, 5, 1, 1, 63)
	q.Drain()
	wantBacklog(t, q, 6, 1, 0, 0)
	wantBacklog(t, q, 6, 2, 0, 0)
}

func TestRequestsThatTheInboxRefusesAreABacklog(t *testing.T) {
	g := newGatherer(t)
	tickAll := func() {
		g.Holder(1).signal(tick)
		g.Holder(2).signal(tick)
		g.turn(1)
	}
	g.Inbox.Delay(1, true)
	c := g.Holder(1)
	c.mu.Lock()
	c.commands = commandsOf(1, 3)
	c.mu.Unlock()
	for sample := int64(1); sample < 4; sample++ {
		tickAll()
		wantBacklog(t, g.Inbox, sample, 1, 1, 0)
	}
	wantBacklog(t, g.Inbox, 3, 2, 0, 0)

	g.Inbox.Delay(1, false)
	c.wake()
	g.turn(1)
	if taken := g.Inbox.Drain(); taken != 3 {
		t.Fatalf("the inbox had %d commands", taken)
	}
	tickAll()
	wantBacklog(t, g.Inbox, 4, 1, 0, 0)
}
