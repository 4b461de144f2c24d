package memcached

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
)

// untimedFeed returns a feed that starts no timer, so that the test decides who executes.
func untimedFeed(t *testing.T) (*feed, *pickyServer) {
	f, p, _ := startFeed(t)
	f.gathering = true
	return f, p
}

func waitInBackground(ctx context.Context, f *feed) <-chan error {
	ended := make(chan error, 1)
	go func() { ended <- f.catchUp(ctx) }()
	return ended
}

func TestWaiterNeedsNoOtherGoroutine(t *testing.T) {
	f, p := untimedFeed(t)
	f.add(set("a", "1"), nil)
	f.add(set("b", "2"), nil)
	p.expect(t, f, map[string]string{"a": "1", "b": "2"})
}

func TestWaiterGetsItsRefusal(t *testing.T) {
	f, p := untimedFeed(t)
	go f.run()
	got := make([]string, 3)
	f.add(set("a", "old"), &got[0])
	f.add(set("a", "no memory"), &got[1])
	f.add(set("b", "2"), &got[2])
	p.expect(t, f, map[string]string{"b": "2"})
	if !slices.Equal(got, []string{"", "SERVER_ERROR Out of memory during read", ""}) {
		t.Errorf("the client gets %q", got)
	}
}

// A waiter leaves a hung server when its lead ends, even if the socket cannot hold the batch. When
// the server continues, no command is lost. A repeated command would stall the server again.
func TestWaiterLeavesAHungServer(t *testing.T) {
	for _, last := range []string{"small", strings.Repeat("x", gatherBytes-1000)} {
		f, p := untimedFeed(t)
		go f.run()
		f.add(set("a", "1"), nil)
		f.add(set("b", "stall"), nil)
		f.add(set("c", last), nil)
		l := newLead()
		ended := waitInBackground(l, f)
		<-p.stalls
		l.end()
		f.interrupt()
		if err := <-ended; !errors.Is(err, context.Canceled) {
			t.Fatalf("the wait has ended with %v", err)
		}
		f.add(set("a", "2"), nil)
		<-p.stalls
		p.expect(t, f, map[string]string{"a": "2", "b": "stall", "c": last})
	}
}

func TestWaiterLeavesAReplacedServer(t *testing.T) {
	f, p := untimedFeed(t)
	f.add(set("a", "stall"), nil)
	ended := waitInBackground(t.Context(), f)
	<-p.stalls
	f.fail(errReplaced)
	if err := <-ended; !errors.Is(err, errReplaced) {
		t.Errorf("the wait has ended with %v", err)
	}
	<-p.stalls
}

func TestCommandsAreExecutedWithoutAWaiter(t *testing.T) {
	f, p, _ := startFeed(t)
	go f.run()
	for range 2 {
		f.add(set("a", "stall"), nil)
		<-p.stalls
		<-p.stalls
	}
}

func TestManyBytesEndTheGathering(t *testing.T) {
	f, _ := untimedFeed(t)
	f.add(set("a", "1"), nil)
	if f.executor != nobody {
		t.Error("a small command wakes the feed's goroutine")
	}
	f.add(set("a", strings.Repeat("x", gatherBytes)), nil)
	if f.executor != ownGoroutine {
		t.Error("a large command waits for the timer")
	}
}

// Whoever executes a command, its waiter finds it executed, and gets only its own refusal.
func TestWaitersShareTheConnection(t *testing.T) {
	f, p, _ := startFeed(t)
	go f.run()
	var waiters sync.WaitGroup
	for _, key := range []string{"a", "b", "c", "d"} {
		waiters.Go(func() {
			for n := range 100 {
				value := fmt.Sprint(n)
				switch n % 10 {
				case 2:
					value = "no memory"
				case 4:
					value += strings.Repeat("x", socketBuffer)
				case 6:
					f.interrupt()
				case 8:
					f.hurry()
				}
				var refusal string
				err := f.wait(t.Context(), f.add(set(key, value), &refusal))
				p.mu.Lock()
				got := p.values[key]
				p.mu.Unlock()
				want := strings.TrimPrefix(value, "no memory")
				if err != nil || got != want || (refusal != "") != (want == "") {
					t.Errorf("set %s to %.9q: %.9q, refusal %q, %v", key, value, got, refusal, err)
					return
				}
			}
		})
	}
	waiters.Wait()
}
