package peers

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// bridgesAt returns the Bridges of a replica whose market has the time *now.
func bridgesAt(t *testing.T, now *time.Duration) *Bridges {
	return &Bridges{path: filepath.Join(t.TempDir(), "bridges"), now: func() int64 { return int64(*now) }}
}

// expectBridges compares each stream's name, lag and silence.
func expectBridges(t *testing.T, b *Bridges, want string) {
	t.Helper()
	if got := fmt.Sprint(b.Status()); got != want {
		t.Errorf("the status is %s, want %s", got, want)
	}
}

func TestBridgesOfOneStreamCountAsTheFurthest(t *testing.T) {
	now := time.Hour
	b := bridgesAt(t, &now)
	b.Report("A", int64(now))
	now += time.Second
	b.Report("A", int64(time.Second))
	b.Report("B", int64(time.Second))
	expectBridges(t, b, "[{A 1s 0s} {B 1h0m0s 0s}]")
}

func TestBridgesStayRetiredWhenAReplicaReturns(t *testing.T) {
	now := time.Hour
	leader, away := bridgesAt(t, &now), bridgesAt(t, &now)
	away.Report("A", int64(now))
	leader.merge(away.all()...)
	leader.Retire("A")
	leader.merge(away.all()...)
	away.merge(leader.all()...)
	expectBridges(t, away, "[]")
	now += time.Second
	away.Report("A", int64(now))
	leader.merge(away.all()...)
	expectBridges(t, leader, "[{A 0s 0s}]")
}

func TestBridgesAfterTheTimeWasSetBack(t *testing.T) {
	now := 2 * time.Hour
	b := bridgesAt(t, &now)
	for _, stream := range []string{"dead", "live", "retired"} {
		b.Report(stream, int64(now))
	}
	before := b.all()
	now = time.Hour
	b.Report("live", int64(now))
	b.Retire("retired")
	b.merge(before...)
	expectBridges(t, b, "[{dead 1h0m0s 1h0m0s} {live 0s 0s}]")
}

func TestBridgesAreBounded(t *testing.T) {
	now := time.Hour
	b := bridgesAt(t, &now)
	b.Report("dead", int64(now))
	now += time.Second
	for i := range 2 * mostStreams {
		b.Report(fmt.Sprint(i), int64(now))
		b.Retire(fmt.Sprint(i))
	}
	expectBridges(t, b, "[{dead 1s 1s}]")
	if n := len(b.all()); n != mostStreams {
		t.Errorf("%d reports are kept", n)
	}
}

func TestBridgesFileOfFormat1(t *testing.T) {
	const stored = "bridges 00000000000000000001\n" + `[{"stream":"A","at_ns":2000000000,"published_ns":1000000000},` +
		`{"stream":"B","at_ns":1,"retired":true,"published_ns":1}]`
	now := time.Minute
	b := bridgesAt(t, &now)
	if err := os.WriteFile(b.path, []byte(stored), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := b.open(); err != nil {
		t.Fatal(err)
	}
	expectBridges(t, b, "[{A 59s 58s}]")
}
