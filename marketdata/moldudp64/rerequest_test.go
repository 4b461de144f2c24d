package moldudp64

import (
	"math/rand/v2"
	"testing"
	"time"
)

// TestAReceiverCatchesUpAtAHighRate sends 200,000 messages a second, in virtual time. Two copies of
// the feed lose the same packets. A request server with default settings answers after 1 ms. The
// receiver's lag must stay within a limit under constant loss. After an outage of one second, it
// must be back within the limit two seconds later.
func TestAReceiverCatchesUpAtAHighRate(t *testing.T) {
	const (
		messages  = 800_000
		eachStep  = 40
		step      = int64(200 * time.Microsecond)
		roundTrip = int64(time.Millisecond)
		second    = int64(time.Second)
	)
	type answer struct {
		at     int64
		packet []byte
	}
	store := storeOf(messages)
	for name, c := range map[string]struct {
		lost    func(at int64, random *rand.Rand) bool
		answers int // how many of every 10 answers arrive
		// The field right is the time from which the test checks the receiver's lag.
		right  int64
		behind uint64 // the highest lag allowed, in messages
	}{
		"a second of everything": {func(at int64, _ *rand.Rand) bool { return at >= second && at < 2*second }, 10, 4 * second, 20_000},
		"a tenth all the time":   {func(_ int64, r *rand.Rand) bool { return r.IntN(10) == 0 }, 10, second / 2, 20_000},
		"a tenth of answers too": {func(_ int64, r *rand.Rand) bool { return r.IntN(10) == 0 }, 9, second / 2, 100_000},
	} {
		t.Run(name, func(t *testing.T) {
			day, random := session(t, "DAY0001"), rand.New(rand.NewPCG(3, 3))
			server, err := NewRequests(store, RequestConfig{Session: day})
			if err != nil {
				t.Fatal(err)
			}
			r, check, line := NewReceiver(ReceiverConfig{From: 1}), checker{t, 1}, store.NewReader(1)
			var answers []answer
			receive := func(packet []byte, now int64) {
				if err := r.Receive(packet, now); err != nil {
					t.Fatal(err)
				}
				check.take(r)
				for q, ok := r.Request(now); ok; q, ok = r.Request(now) {
					if b := server.Answer(nil, q.AppendTo(nil), local, now); len(b) > 0 && random.IntN(10) < c.answers {
						answers = append(answers, answer{now + roundTrip, b})
					}
				}
			}
			for now := step; line.Number() <= messages; now += step {
				packet, _, _ := fill(nil, day, &line, 1<<16, eachStep)
				if !c.lost(now, random) {
					receive(packet, now)
					receive(packet, now)
				}
				for len(answers) > 0 && answers[0].at <= now {
					packet, answers = answers[0].packet, answers[1:]
					receive(packet, now)
				}
				if behind := line.Number() - check.next; now >= c.right && behind > c.behind {
					t.Fatalf("%d messages behind after %v: %+v", behind, time.Duration(now), r.Status())
				}
			}
			t.Logf("%+v", r.Status())
		})
	}
}
