package replica

import (
	"strings"
	"testing"
	"time"
)

// Each start of a replica gets a higher incarnation number, unless the method forget has reset the
// count. A second process with the same member id is refused, and so is a process of another
// cluster.
func TestIncarnations(t *testing.T) {
	c := Config{Cluster: "one", ID: 1, Dir: t.TempDir()}
	take := func() (incarnation, error) {
		in, err := lockIncarnation(&c)
		if err == nil {
			if err = in.count(&c, 0, 0); err != nil {
				in.release()
			}
		}
		return in, err
	}
	for start := uint64(1); start <= 3; start++ {
		in, err := take()
		if err != nil {
			t.Fatal(err)
		}
		if in.number != start || in.learner != (start > 1) {
			t.Fatalf("start %d: %+v", start, in)
		}
		if _, err := take(); err == nil || !strings.Contains(err.Error(), "already running") {
			t.Fatalf("a second process with the same id: %v", err)
		}
		in.release()
	}
	in, err := take()
	if err != nil || in.forget() != nil {
		t.Fatal(err)
	}
	in.release()
	if in, err = take(); err != nil || in.used || in.learner || in.number != 1 {
		t.Fatalf("a start after one that was forgotten: %+v, %v", in, err)
	}
	in.release()
	if in, err = lockIncarnation(&c); err != nil || in.count(&c, 0, 7) != nil || in.number != 8 || !in.learner {
		t.Fatalf("a start with an old copy of the directory, when others have seen the seventh: %+v, %v", in, err)
	}
	in.release()
	c.Cluster = "another"
	if _, err := take(); err == nil || !strings.Contains(err.Error(), "choose another dir") {
		t.Fatalf("another cluster in the directory: %v", err)
	}
}

// Two replicas that were given the same journal directory must not both use it.
func TestJournalOfAnotherReplica(t *testing.T) {
	journal := t.TempDir()
	open := func(id int) (*Service, error) {
		return OpenMachine(Config{Cluster: "shared", ID: id, Members: []Member{{ID: 1}, {ID: 2}, {ID: 3}}, Dir: t.TempDir(), Journal: journal, Provider: Provider{Name: "tcp"}}, new(history))
	}
	first, err := open(1)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := open(2); err == nil || !strings.Contains(err.Error(), "in use by another process") {
		t.Errorf("while the first one runs: %v", err)
	}
	first.Replica().close()
	if _, err := open(2); err == nil || !strings.Contains(err.Error(), "it belongs to replica 1") {
		t.Errorf("after it has ended: %v", err)
	}
	again, err := open(1)
	if err != nil {
		t.Fatal(err)
	}
	again.Replica().close()
}

// A killed replica's lock is released only a moment later. So Stopped waits for lockTimeout before
// it reports that the replica runs.
func TestALockThatEndsIsAwaited(t *testing.T) {
	c := Config{Cluster: "one", ID: 1, Dir: t.TempDir()}
	old, err := lockIncarnation(&c)
	if err != nil {
		t.Fatal(err)
	}
	began := time.Now()
	if err := Stopped(&c); err == nil || time.Since(began) < lockTimeout {
		t.Errorf("after %v: %v, want an error after %v", time.Since(began), err, lockTimeout)
	}
	old.release()
	if err := Stopped(&c); err != nil {
		t.Error(err)
	}
}
