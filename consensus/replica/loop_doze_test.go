package replica

import "testing"

// dozer is an application that asks for dozing.
type dozer struct {
	Application
	polls bool
}

func (*dozer) Dozes() bool   { return true }
func (a *dozer) Polls() bool { return a.polls }

// newDozing returns a simulated cluster that has been quiet for a while, and whose replicas have
// asked for dozing.
func newDozing(t *testing.T, durability string) *gated {
	w := newGated(t, Config{Durability: durability})
	w.begin()
	for _, s := range w.services[1:4] {
		s.replica.dozes = true
	}
	w.calmDown()
	return w
}

func (w *gated) calmDown() { w.run(int(quietFor/1000) + 100) }

func (w *gated) wantDozing(when string, want bool, ids ...int) {
	w.t.Helper()
	for _, id := range ids {
		if got := w.services[id].replica.mayDoze(); got != want {
			w.t.Errorf("%s, replica %d may doze: %v", when, id, got)
		}
	}
}

func TestOnlyAQuietClusterDozes(t *testing.T) {
	w := newDozing(t, DurabilityMemory)
	w.wantDozing("in a quiet cluster", true, 1, 2, 3)
	w.submit("alone")
	w.services[1].replica.Turn(w.net.Now())
	w.wantDozing("before a commit", false, 1)
	w.run(1000)
	w.wantDozing("after a lone entry", true, 1, 2, 3)
	w.submit("soon after")
	w.run(1000)
	w.wantDozing("after two entries", false, 1, 2, 3)
	w.calmDown()
	w.wantDozing("in the next calm", true, 1, 2, 3)
	w.crash(1)
	w.run(100)
	w.wantDozing("after the leader's death", false, 2, 3)
	w.calmDown()
	w.wantDozing("under the next leader", true, 2, 3)
}

func TestALoopThatIsNotWokenForItsWorkDoesNotDoze(t *testing.T) {
	newDozing(t, DurabilityDisk).wantDozing("if answers wait for disks", false, 1, 2, 3)

	w := newDozing(t, DurabilityMemory)
	w.services[1].replica.app = &dozer{Application: w.services[1], polls: true}
	w.wantDozing("if the application polls", false, 1)
	w.services[2].replica.dozes = dozes(w.services[2])
	w.wantDozing("unless the application has asked", false, 2)
}

// A Wake may come while the loop is awake between two naps. The doze must end nevertheless.
func TestAWakeBetweenTwoNapsEndsTheDoze(t *testing.T) {
	w := newDozing(t, DurabilityMemory)
	r := w.services[2].replica
	before := r.now
	r.Wake()
	r.doze()
	if r.now != before || r.woken.Load() {
		t.Errorf("the loop has dozed on until %d, and is still marked as woken: %v", r.now, r.woken.Load())
	}
}
