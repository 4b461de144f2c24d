package replica

import "testing"

// Freeze keeps a leader from applying entries, so that its state can be read. Needed reports that
// the leader is waiting for the end of the freeze. It must become true when a client's command is
// waiting, and not earlier.
func TestFrozenLeaderNeedsItsState(t *testing.T) {
	w := newWorld(t)
	w.execute("one", "1")
	w.run(200)
	id, service := w.leader()
	leader := service.replica
	if err := leader.Freeze(); err != nil {
		t.Fatal(err)
	}
	if err := leader.Freeze(); err == nil {
		t.Error("two may read at a time")
	}
	w.run(200)
	if leader.Needed() {
		t.Error("nobody waits")
	}
	waits := w.submit("two")
	w.run(200)
	if !leader.Needed() || len(waits.done) > 0 {
		t.Error("a client waits, and its command is not applied")
	}
	follower := w.services[id%3+1].replica
	if err := follower.Freeze(); err != nil {
		t.Fatal(err)
	}
	leader.Thaw()
	w.run(200)
	if len(waits.done) != 1 || follower.Needed() {
		t.Error("a follower that lacks a little holds up nobody")
	}
	for range 20 {
		w.submit(string(make([]byte, 1000)))
		w.run(100)
	}
	if !follower.Needed() {
		t.Error("a follower that lacks a quarter of the log makes the leader wait soon")
	}
	follower.Thaw()
	w.equal(22)
}
