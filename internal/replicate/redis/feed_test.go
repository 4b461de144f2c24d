package redis

import (
	"context"
	"fmt"
	"testing"

	"exchange/internal/replicate/behind"
)

// ready is a feed whose redis-server has everything up to the offset.
func ready(offset uint64) *feed {
	f := newFeed("")
	f.server = new(behind.Server)
	f.decided, f.from, f.known = offset, offset, true
	return f
}

// A redis-server that led says how much it has executed. If that was decided, it continues; if
// something else was decided in its place, it needs another state.
func TestAfterALead(t *testing.T) {
	const begin = 100
	for _, c := range []struct {
		name    string
		has     uint64 // offset of redis-server
		own     int    // bytes of its own stream that are decided after the lead
		next    int    // bytes of the next leader, which began then; -1: none yet
		early   bool   // it connects before all that
		stale   bool
		waiting int
	}{
		{name: "nothing undecided", has: 100, next: 50, waiting: 50},
		{name: "nothing undecided, early", has: 100, next: 50, early: true, waiting: 50},
		{name: "decided later", has: 130, own: 30, next: 50, waiting: 50},
		{name: "decided later, early", has: 130, own: 30, next: 50, early: true, waiting: 50},
		{name: "decided in part", has: 130, own: 20, next: 50, stale: true},
		{name: "decided in part, early", has: 130, own: 20, next: 50, early: true, stale: true, waiting: 40},
		{name: "never committed", has: 101, next: 0, stale: true},
		{name: "not known yet", has: 130, own: 20, next: -1, early: true},
	} {
		f := ready(begin)
		if !f.leave(context.Background(), begin) {
			t.Fatal("it does not lead")
		}
		f.follow()
		connect := func() {
			if _, _, err := f.place(fmt.Sprint(c.has+1), f.turn); err != nil {
				t.Fatalf("%s: %v", c.name, err)
			}
		}
		if c.early {
			connect()
		}
		f.add(make([]byte, c.own))
		if c.next >= 0 {
			f.begin()
			f.add(make([]byte, c.next))
		}
		if !c.early {
			connect()
		}
		if f.becameStale() != c.stale || !c.stale && len(f.waiting) != c.waiting {
			t.Errorf("%s: stale %v, %d bytes waiting", c.name, f.stale, len(f.waiting))
		}
	}
}

// Nobody leads whose redis-server has not executed everything that was decided.
func TestBeforeALead(t *testing.T) {
	f := ready(100)
	f.add(make([]byte, 10))
	ended, end := context.WithCancel(context.Background())
	end()
	switch {
	case f.leave(context.Background(), 100):
		t.Error("it leads although it lacks something")
	case f.leave(ended, 110):
		t.Error("it leads after the lead has ended")
	case !f.leave(context.Background(), 110):
		t.Error("it does not lead")
	}
	f.add(make([]byte, 5)) // its own effects
	if f.decided != 115 || f.from+uint64(len(f.waiting)) != 110 {
		t.Errorf("its own effects are sent back to it: %+v", f)
	}
}

// A lost connection with a part of the stream cannot be repaired from here.
func TestLostStream(t *testing.T) {
	f := ready(100)
	if _, _, err := f.place("51", f.turn); err == nil {
		t.Error("redis-server continues although it lacks 50 bytes")
	}
	if _, _, err := f.place("-1", f.turn); err == nil {
		t.Error("redis-server continues without a place")
	}
}

// A connection from before a new state does not get it: redis-server closes that one.
func TestStateForTheNextConnection(t *testing.T) {
	f := ready(0)
	before := f.turn
	f.replace(&load{at: 100}, 100)
	if turn, l, err := f.place("1", before); turn != 0 || l != nil || err != nil {
		t.Errorf("the old connection gets %v, %v", l, err)
	}
	if _, l, err := f.place("1", f.turn); l == nil || err != nil {
		t.Errorf("the new connection gets %v, %v", l, err)
	}
}
