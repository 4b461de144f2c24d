package main

import (
	"sync"
	"sync/atomic"
	"time"

	"exchange/book"
	"exchange/fix"
)

// venue is a market with one FIX session, together with the store of that session's outbound
// events.
type venue struct {
	mu      sync.Mutex
	market  *book.Market
	session fix.SessionConfig
	echo    *echo
	sent    []book.Event // sent[i] has the sequence number first+i; at most maxBodies events
	first   uint64
	owner   *connection
	// ahead is how far the venue's clock is ahead of the system clock, in ns. Tests raise it so
	// that they need not wait for timeouts.
	ahead atomic.Int64
}

// now returns the venue's time, in ns since the Unix epoch.
func (v *venue) now() int64 { return time.Now().UnixNano() + v.ahead.Load() }

// newVenue returns a venue with one session. The two strings are the venue's CompID and the
// client's CompID.
func newVenue(version *fix.Version, ours, client string, resetOnLogon bool) *venue {
	v := &venue{
		market: book.InitialMarket(book.Limits{Sessions: 1, Participants: 1}), first: 1,
		echo: &echo{version: version, orders: map[string]bool{}},
		session: fix.SessionConfig{
			Number: 1, Sender: client, Target: ours, Version: version, ResetOnLogon: resetOnLogon, QuietReset: true,
			MayReset: true,
		},
	}
	participant := book.Command{Kind: book.AddParticipant, ClientID: book.MakeClientID("echo")}
	session := book.Command{
		Kind: book.AddSession, ClientID: book.MakeClientID(client + ">" + ours), OrigID: book.MakeClientID("echo"),
		Protocol: book.FIX, Flags: book.MayReset,
	}
	for _, c := range []book.Command{participant, session} {
		v.market.Apply(&c, nil)
	}
	return v
}

// apply applies a command at once, stores the events that have a sequence number, and returns all
// events.
func (v *venue) apply(c *book.Command) []book.Event {
	c.Time = v.now()
	events := v.market.Apply(c, nil)
	for i := range events {
		e := &events[i]
		if e.OutSeq == 0 {
			continue
		}
		if e.OutSeq != v.first+uint64(len(v.sent)) { // the sequence numbers were reset
			v.sent, v.first = v.sent[:0], e.OutSeq
		}
		if len(v.sent) == maxBodies {
			v.sent = append([]book.Event(nil), v.sent[maxBodies/2:]...)
			v.first += maxBodies / 2
		}
		v.sent = append(v.sent, *e)
	}
	return events
}

// between returns the stored events whose sequence numbers are in the range from..to.
func (v *venue) between(from, to uint64) []book.Event {
	from = max(from, v.first)
	to = min(to, v.first+uint64(len(v.sent))-1)
	if from > to {
		return nil
	}
	return v.sent[from-v.first : to+1-v.first]
}

// claimant is the fix.Directory for the acceptor of one connection.
type claimant struct {
	fix.EmptyDirectory
	*venue
	c *connection
}

// Session returns the venue's only session, if the CompIDs match.
func (d claimant) Session(sender, target []byte) (fix.SessionConfig, bool) {
	return d.session, string(sender) == d.session.Sender && string(target) == d.session.Target
}

// Claim gives the session to this connection, unless another connection has it.
func (d claimant) Claim(uint16) bool {
	if d.owner != nil {
		return false
	}
	d.owner = d.c
	return true
}
