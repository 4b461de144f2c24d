package ws

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

// watcher is a client of the WebSocket channels "full", "level2" and "ticker" for one product. To
// resume, it remembers only the highest sequence number that it has seen in any message.
type watcher struct {
	seen    uint64
	byOrder orders
	byPrice levels
}

func newWatcher() *watcher {
	return &watcher{seen: 1, byOrder: orders{sequence: 1, received: map[string]bool{}},
		byPrice: levels{sequence: 1, sides: map[string]map[string]string{"buy": {}, "sell": {}}}}
}

func (w *watcher) take(t testing.TB, c Channel, m message) {
	t.Helper()
	switch c {
	case Full:
		w.byOrder.take(t, m)
	case Level2:
		w.byPrice.take(t, m)
	}
	w.seen = max(w.seen, m.Sequence)
}

// streamOf returns the channel of a message: Level2, Ticker or Full.
func streamOf(m message) Channel {
	switch m.Type {
	case "l2update":
		return Level2
	case "ticker":
		return Ticker
	}
	return Full
}

// TestCutAtEveryMessage disconnects a client of several channels, at many different points of the
// message stream. The client resumes after its highest sequence number, at a replica that had no
// subscribers. There it is disconnected repeatedly. In the end its order book and its price levels
// must be complete.
func TestCutAtEveryMessage(t *testing.T) {
	v := openVenue()
	watched, other := v.newMarket(1<<14), v.newMarket(1<<14)
	random := rand.New(rand.NewPCG(11, 4))
	f := flow{random: random}
	v.pump(t, watched)
	abc := watched.Product("ABC-USD")
	streams := SetOf(Full, Level2, Ticker)
	for _, c := range []Channel{Full, Level2, Ticker} {
		watched.Want(abc, c, true)
	}
	var sent []message
	for range 120 {
		for range 1 + random.IntN(8) { // the market reads several commands at once
			v.apply(f.next())
		}
		v.pump(t, watched)
		watched.TakeMixed(func(p *Product, mixed func(Set) []byte) {
			if p == abc {
				for _, text := range contents(t, mixed(streams)) {
					sent = append(sent, read(t, text))
				}
			}
		})
	}
	v.pump(t, other)
	p := other.Product("ABC-USD")
	end := newWatcher()
	for _, m := range sent {
		end.take(t, streamOf(m), m)
	}
	if len(sent) < 400 || end.seen != p.Sequence() {
		t.Fatalf("%d messages up to %d of %d", len(sent), end.seen, p.Sequence())
	}
	// resume lets the client resume and receive up to the given number of messages. It reports
	// whether the client has reached the end.
	resume := func(w *watcher, messages int) (all bool) {
		if w.seen == p.Sequence() {
			update, err := other.CatchUp(nil, p, w.seen)
			if err != nil {
				t.Fatal(err)
			}
			for _, text := range contents(t, update) {
				w.byPrice.resumed(w.seen)
				w.take(t, Level2, read(t, text))
			}
			return true
		}
		cursor, err := other.Replay(p, SetOf(Full, Level2), w.seen)
		if err != nil {
			t.Fatal(err)
		}
		w.byPrice.resumed(w.seen)
		for done := false; !done; {
			var frames []byte
			if frames, done, err = other.Read(nil, &cursor, 500); err != nil {
				t.Fatal(err)
			}
			for _, text := range contents(t, frames) {
				messages--
				if messages < 0 {
					return false
				}
				m := read(t, text)
				w.take(t, streamOf(m), m)
			}
		}
		return true
	}
	for cut := range len(sent) + 1 {
		if cut > 100 && cut%13 != 0 { // disconnect after each early message, then after every 13th
			continue
		}
		w := newWatcher()
		for _, m := range sent[:cut] {
			w.take(t, streamOf(m), m)
		}
		for !resume(w, 1+random.IntN(400)) {
		}
		if fmt.Sprint(w.byPrice.sides) != fmt.Sprint(end.byPrice.sides) || !slices.Equal(w.byOrder.queue, end.byOrder.queue) {
			t.Fatalf("cut behind message %d, %+v: another book", cut, sent[max(cut, 1)-1])
		}
	}
}

// TestReplayIsWhatWasSent resumes several channels at the end of a command. The replayed frames
// must equal the live frames, byte for byte.
func TestReplayIsWhatWasSent(t *testing.T) {
	v := openVenue()
	m := v.newMarket(1 << 14)
	f := flow{random: rand.New(rand.NewPCG(2, 8))}
	v.pump(t, m)
	p := m.Product("ABC-USD")
	set := SetOf(Full, Matches, Level2)
	for _, c := range []Channel{Full, Matches, Level2} {
		m.Want(p, c, true)
	}
	type command struct {
		end    uint64
		frames []byte
	}
	var all []command
	for range 1000 {
		v.apply(f.next())
		v.pump(t, m)
		m.TakeMixed(func(q *Product, mixed func(Set) []byte) {
			if q == p {
				all = append(all, command{p.Sequence(), mixed(set)})
			}
		})
	}
	for i := 1; i < len(all); i += 17 {
		cursor, err := m.Replay(p, set, all[i-1].end)
		if err != nil {
			t.Fatal(err)
		}
		got, done, err := m.Read(nil, &cursor, 1<<30)
		if err != nil || !done {
			t.Fatal(done, err)
		}
		var want []byte
		for _, c := range all[i:] {
			want = append(want, c.frames...)
		}
		// The replay has one extra message at its start. It repeats the level2 update of the last
		// command that the client has seen.
		if n := len(got) - len(want); all[i-1].end > 1 && (n <= 0 || len(contents(t, got[:n])) != 1 || string(got[n:]) != string(want)) {
			t.Fatalf("behind %d: %d bytes, %d were sent", all[i-1].end, len(got), len(want))
		}
	}
}
