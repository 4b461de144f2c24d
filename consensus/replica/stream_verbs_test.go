//go:build long

package replica

import (
	"os"
	"slices"
	"testing"
	"time"

	"exchange/internal/testnet"
)

// Three replicas run one after another in one thread, with real memory and a clock that counts loop
// iterations. So nothing times out on the slow emulated machines that run Soft-RoCE. In a build
// with the tag "verbs", set REPLICA_CARD to the address of an RDMA card. Without that variable, the
// test uses the transport "tcp".
func TestStreamsInOneThread(t *testing.T) {
	cfg := Config{Cluster: "test", Provider: Provider{Name: "tcp", Unreachable: time.Minute}, LogBytes: 1 << 20}
	cfg.Durability = DurabilityNone
	cfg.StreamSilence, cfg.Leaderless, cfg.MaxLogPin, cfg.SuspectAfter = time.Hour, time.Hour, time.Hour, SuspectNever
	host := "127.0.0.1"
	if card := os.Getenv("REPLICA_CARD"); card != "" {
		cfg.Provider.Name, host = "verbs", card
	}
	for id := 1; id <= 3; id++ {
		cfg.Members = append(cfg.Members, Member{ID: id, Replication: testnet.Address(t, host)})
	}
	var apps []*relay
	for cfg.ID = 1; cfg.ID <= 3; cfg.ID++ {
		a := &relay{id: cfg.ID, longest: 1000, fail: func(err error) { t.Fatal(err) }}
		provider, err := OpenProvider(&cfg, 1, nil)
		if err == nil {
			defer provider.Close()
			a.r, err = Embed(cfg, a, provider, 1, false, func() { t.Fatalf("replica %d needs a state", a.id) })
		}
		if err != nil {
			t.Fatal(err)
		}
		apps = append(apps, a)
	}
	var now int64
	until := func(what string, is func(*relay) bool) {
		t.Helper()
		isNot := func(a *relay) bool { return !is(a) }
		for limit := time.Now().Add(3 * time.Minute); slices.ContainsFunc(apps, isNot); time.Sleep(100 * time.Microsecond) {
			now += int64(100 * time.Microsecond)
			for _, a := range apps {
				a.r.Turn(now)
				if a.r.Err() != nil || time.Now().After(limit) {
					t.Fatalf("never: %s; replica %d: %v, %+v", what, a.id, a.r.Err(), a.r.node.Status())
				}
			}
		}
	}
	const burst, bursts = 300, 4
	send := func() {
		for _, a := range apps {
			a.due += burst
		}
		until("a ring is written", func(a *relay) bool { return a.due < burst })
	}
	until("the streams open", (*relay).settled)
	for n := 1; n < bursts; n++ {
		send()
		next := apps[n%3]
		until("the successor leads", func(*relay) bool {
			for _, a := range apps {
				a.r.HandOver(next.id)
			}
			return next.r.lead.current
		})
	}
	send()
	_ = apps[0].r.provider.Close() // closes the leader's transport
	apps = apps[1:]
	until("all records are applied", func(a *relay) bool { return a.settled() && !a.state.Streams[1].Open })
	for _, a := range apps {
		if a.opened != 1 || a.sent != burst*bursts {
			t.Errorf("replica %d has had %d streams, the last one with %d records", a.id, a.opened, a.sent)
		}
	}
}
