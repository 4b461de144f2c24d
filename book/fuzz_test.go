package book

import (
	"math/rand/v2"
	"slices"
	"testing"

	"exchange/internal/testnet"
)

// FuzzApply applies commands that are decoded from arbitrary bytes, both valid and invalid ones.
// Run it with -fuzzminimizetime 1x. The inputs are long, and minimizing each new input would take
// all the time.
func FuzzApply(f *testing.F) {
	for seed := range uint64(4) {
		_, commands := recorded(f, 30+seed, 40, 10)
		var b []byte
		for i := range commands {
			b = commands[i].AppendTo(b)
		}
		f.Add(b)
		f.Add(underNewestRules(b))
	}
	f.Add(budgets())
	f.Add(numberedRequests(5))
	f.Add(underNewestRules(numberedRequests(5)))
	f.Fuzz(applyBytes)
}

// underNewestRules returns the encoded commands with a RaiseBehaviour to the newest version before
// them, and a NewDay after them.
func underNewestRules(commands []byte) []byte {
	raise := Command{Kind: RaiseBehaviour, Code: NewestVersion, ClientID: name("DAY1")}
	next := Command{Kind: NewDay, ClientID: name("DAY2\x00MORE")}
	return next.AppendTo(append(raise.AppendTo(nil), commands...))
}

// TestCommandsWithAnyByte runs the checks of FuzzApply without the fuzzer. For each byte position
// of an encoded command, it applies a random sequence of commands, some of which have a random
// value at that position.
func TestCommandsWithAnyByte(t *testing.T) {
	r := rand.New(rand.NewPCG(26, 1))
	for seed := range testnet.Share(uint64(8)) {
		_, commands := recorded(t, seed, 58, 10)
		for at := 4; at < commandFields+commandTerms; at++ {
			var b []byte
			for i := range commands {
				one := commands[i].AppendTo(nil)
				spoilt := slices.Clone(one)
				spoilt[at%len(one)] = byte(r.Uint32() >> r.IntN(32))
				if n, err := DecodeCommand(spoilt, new(Command)); err == nil && n == len(one) && r.IntN(8) == 0 {
					one = spoilt
				}
				b = append(b, one...)
			}
			applyBytes(t, b)
			applyBytes(t, underNewestRules(b))
		}
	}
}

// applyBytes decodes and applies commands. Whatever the commands are, the feed numbers and sequence
// numbers must have no gaps, and the market must be restorable from its snapshot.
func applyBytes(t *testing.T, b []byte) {
	l := Limits{Orders: 20, ClientIDs: 64, PriceNodes: 160, Instruments: 3, Participants: 3, Sessions: 5}
	m, _ := openMarket(t, l, 3, 4)
	for _, c := range []Command{{Kind: AddSession, ClientID: name("OUCH"), OrigID: name("FIRM"), Protocol: OUCH}, {Kind: Logon, Session: 5, Protocol: OUCH, InSeq: 1}} {
		m.Apply(&c, nil)
	}
	feed, out := m.NextFeedSeq(), []Event(nil)
	numbers := map[uint16]uint64{}
	for range 60 {
		var c Command
		n, err := DecodeCommand(b, &c)
		if err != nil {
			break
		}
		b = b[n:]
		if c.Kind == RaiseBehaviour && c.Code > NewestVersion {
			break // the market would panic at an unknown cluster version
		}
		out = m.Apply(&c, out[:0])
		if err := m.check(); err != nil {
			t.Fatalf("after %+v: %v", c, err)
		}
		for i := range out {
			e := &out[i]
			if c.Kind == NewDay && e.Kind == SystemEventOccurred && e.Code == 'O' {
				feed = 1
			}
			if e.FeedSeq != 0 {
				if e.FeedSeq != feed || e.Feed == 0 {
					t.Fatalf("feed number %d, expected %d", e.FeedSeq, feed)
				}
				feed++
			}
			if e.OutSeq != 0 {
				if last := numbers[e.Session]; last != 0 && e.OutSeq != last+1 && e.OutSeq != 1 {
					t.Fatalf("session %d: outbound %d after %d", e.Session, e.OutSeq, last)
				}
				numbers[e.Session] = e.OutSeq
			}
			if e.Kind >= Accepted && e.Kind <= Replaced && e.Kind != Rejected && e.Kind != Cancelled && e.Cum+e.Leaves != e.Qty {
				t.Fatalf("%v: %d filled and %d open of %d", e.Kind, e.Cum, e.Leaves, e.Qty)
			}
			if e.Type == Budget && !withinBudget(e) {
				t.Fatalf("%+v has not all, or not for its budget", *e)
			}
			var again Event
			if _, err := DecodeEvent(e.AppendTo(nil), &again); err != nil || again != *e {
				t.Fatalf("%+v does not come back from its bytes: %v", *e, err)
			}
		}
	}
	restored(t, l, m)
}

// numberedRequests returns some encoded random requests of an OUCH session.
func numberedRequests(session uint16) (b []byte) {
	r := rand.New(rand.NewPCG(11, 12))
	made, last := openNumbered(), map[channelOf]uint64{}
	for n := 0; n < 60; {
		c := randomRequest(r, made, last)
		made.Apply(&c, nil)
		if c.Session == 1 {
			c.Session = session
			b = c.AppendTo(b)
			n++
		}
	}
	return b
}

// BenchmarkApply applies a random flow of all kinds of commands, with a few thousand resting
// orders. The timer is stopped while a new market is made.
func BenchmarkApply(b *testing.B) {
	_, commands := recorded(b, 40, 20_000, 2000)
	out := make([]Event, 0, 4096)
	b.ReportAllocs()
	var m *Market
	for i := 0; b.Loop(); i++ {
		if i%len(commands) == 0 {
			b.StopTimer()
			m, _ = openMarket(b, oracleLimits, 3, 4)
			b.StartTimer()
		}
		out = m.Apply(&commands[i%len(commands)], out[:0])
	}
}
