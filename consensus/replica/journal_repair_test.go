package replica

import (
	"bytes"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"exchange/consensus/journal"
)

// flip changes one bit of a command in a segment. It searches for a command, because the segment
// also contains sync markers, and a damaged marker is repaired without another replica.
func flip(t *testing.T, dir string, segment int) (file string) {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(dir, "*.segment"))
	if err != nil || segment >= len(names) {
		t.Fatalf("%s has %d segments, error %v", dir, len(names), err)
	}
	b, err := os.ReadFile(names[segment])
	if err != nil {
		t.Fatal(err)
	}
	const begin = 8192 + 500 // the records begin after the first two pages
	place := bytes.Index(b[min(begin, len(b)):], []byte("command"))
	if place < 0 {
		t.Fatalf("%s has %d bytes, and no command behind byte %d", names[segment], len(b), begin)
	}
	b[begin+place] ^= 4
	if err := os.WriteFile(names[segment], b, 0o600); err != nil {
		t.Fatal(err)
	}
	return filepath.Base(names[segment])
}

// Flipped bits in the journal are repaired with the records of another replica. The test damages
// two segments while the replica is stopped. It then damages the older one again while the replica
// runs, so that only a check of that segment finds the damage.
func TestDamageIsRepaired(t *testing.T) {
	t.Parallel()
	var mu sync.Mutex
	from := []int{}
	c := newTrio(t, func(cfg *Config) {
		cfg.Damaged = func(why error, replica int) {
			t.Logf("replica %d: %v; repaired from replica %d", cfg.ID, why, replica)
			mu.Lock()
			defer mu.Unlock()
			if replica != 0 {
				from = append(from, replica)
			}
		}
	})
	expect := func(times int) {
		t.Helper()
		mu.Lock()
		defer mu.Unlock()
		if len(from) != times || from[times-1] == 2 {
			t.Errorf("repaired from %v, want %d times from another replica", from, times)
		}
	}
	c.start(1, 2, 3)
	c.execute(100)
	c.equal()
	c.stop(2)
	c.start(2)
	c.execute(100)
	c.equal()
	c.stop(2)
	flip(t, c.journal(2), 0)
	flip(t, c.journal(2), 1)
	c.start(2)
	c.leader()
	c.equal()
	expect(2)
	file := flip(t, c.journal(2), 0)
	if found, err := c.services[2].Replica().storage.journal.VerifySegment(file); err != nil || len(found) != 1 {
		t.Errorf("found %v, error %v", found, err)
	}
	c.wait("the repair", func() bool {
		mu.Lock()
		defer mu.Unlock()
		return len(from) > 2
	})
	expect(3)
	c.stop(2)
	own, err := journal.Inspect(c.journal(2), journal.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if found, err := own.Verify(); err != nil || len(found) > 0 {
		t.Errorf("damage is left: %v, error %v", found, err)
	}
	other, err := journal.Inspect(c.journal(1), journal.Options{})
	if err != nil {
		t.Fatal(err)
	}
	sameRecords(t, own, other)
}

// sameRecords checks that two journals agree on all the records that both have.
func sameRecords(t *testing.T, a, b *journal.View) {
	t.Helper()
	one, err1 := a.Read(0)
	two, err2 := b.Read(0)
	if err1 != nil || err2 != nil {
		t.Fatal(err1, err2)
	}
	defer one.Close()
	defer two.Close()
	last := min(a.Last().Index, b.Last().Index)
	for i := uint64(1); i <= last; i++ {
		x, err1 := one.Next()
		y, err2 := two.Next()
		if err1 != nil || err2 != nil || x.After != y.After || x.Epoch != y.Epoch || x.Version != y.Version || string(x.Payload) != string(y.Payload) {
			t.Fatalf("record %d differs: %+v %v, %+v %v", i, x, err1, y, err2)
		}
	}
	if last < 200 {
		t.Errorf("only %d records were compared", last)
	}
}

// All replicas start at once, and one of them needs records from the others before it can open its
// journal.
func TestDamageIsRepairedWhenAllStart(t *testing.T) {
	t.Parallel()
	repaired := make(chan int, 10)
	c := newTrio(t, func(cfg *Config) { cfg.Damaged = func(_ error, from int) { repaired <- from } })
	c.start(1, 2, 3)
	c.execute(100)
	c.equal()
	for id := 1; id <= 3; id++ {
		c.stop(id)
	}
	flip(t, c.journal(1), 0)
	others := make(chan struct{})
	go func() {
		defer close(others)
		c.start(2, 3)
	}()
	c.start(1)
	<-others
	c.leader()
	c.execute(10)
	c.equal()
	if from := <-repaired; from != 2 && from != 3 {
		t.Errorf("repaired from replica %d", from)
	}
}
