//go:build planted

package epoch

import (
	"testing"

	"exchange/internal/planted"
)

// This test checks that the other tests can find bugs. It switches on one deliberate bug at a time.
// The random simulation must find each bug in the map, searching from the seed that the map gives.
// Scripted checks must find the other bugs. A change of the code may change which seeds find a bug.
func TestPlantedBugsAreFound(t *testing.T) {
	defer func(usual int) { election = usual }(election)
	defer planted.Plant("")
	// The bugs show when an epoch ends. Epochs end more often if the members do not wait for a slow
	// election.
	election = 0
	for bug, first := range map[string]uint64{
		"accepted value ignored": 700, "base from a minority": 1, "old epoch not left": 1,
		"counts before it has what was released": 390, "state behind the journal": 1126,
	} {
		t.Run(bug, func(t *testing.T) {
			planted.Plant(bug)
			for seed := first; seed <= first+1000; seed++ {
				for _, members := range []int{3, 5} {
					if w := run(seed, Disk, members); w.err != nil {
						t.Logf("seed %d, %d members: %.200v", seed, members, w.err)
						return
					}
				}
			}
			t.Error("not found in 1000 seeds")
		})
	}
	planted.Plant("an empty directory has a number")
	if countsAfterALateMount() {
		t.Error("an empty directory replaces a journal, and the test does not see it")
	}
	planted.Plant("progress of absent members forgotten")
	if oldCopyIsKnownAfterALoneStart() {
		t.Error("the progress of others is forgotten, and the test does not see it")
	}
	planted.Plant("a takeover beside a majority")
	if orderEndsBesideAQuorum() {
		t.Error("a takeover goes on beside a quorum, and the test does not see it")
	}
	planted.Plant("promise not synced")
	if promiseIsStored() {
		t.Error("a promise is not stored, and the test does not see it")
	}
	planted.Plant("replaced directory not registered")
	if replacedIsIgnored() {
		t.Error("a promise of a replaced directory counts, and the test does not see it")
	}
}
