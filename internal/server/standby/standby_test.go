package standby

import (
	"reflect"
	"testing"

	"exchange/consensus/replica"
	"exchange/internal/config"
	"exchange/internal/replicaapi"
)

var members = []config.Member{{ID: 1, Site: "a"}, {ID: 2, Site: "a"}, {ID: 3}, {ID: 4, Site: "b"}, {ID: 5, Site: "b"}}

func TestTheLongestJournalOfASiteCounts(t *testing.T) {
	var w Watch
	for at, applied := range []uint64{10, 10, 10, 20, 30, 30} {
		w.Note(applied, int64(100*at))
	}
	for stored, want := range map[uint64][2]int64{30: {0, 0}, 31: {0, 0}, 25: {5, 200}, 20: {10, 200}, 10: {20, 300}, 0: {30, 300}} {
		got := w.Sites(members, 1, []replica.Disk{{ID: 2, Stored: 30}, {ID: 4, Stored: stored / 2}, {ID: 5, Stored: stored}})
		site := replicaapi.Standby{Site: "b", Members: []int{4, 5}, Stored: stored, LagEntries: uint64(want[0]), Lag: want[1],
			Older: stored < 10}
		if !reflect.DeepEqual(got, []replicaapi.Standby{site}) {
			t.Errorf("got %+v, want %+v", got, site)
		}
	}
}

func TestAnOldLagIsNeverTooShort(t *testing.T) {
	var w Watch
	const last = 100_000
	for at := range int64(last + 1) {
		w.Note(uint64(at+1), at)
	}
	for _, stored := range []int64{1, 50_000, 99_000, 99_990} {
		lag, exact := w.Sites(members, 1, []replica.Disk{{ID: 4, Stored: uint64(stored)}})[0].Lag, last+1-stored
		if lag < exact || lag != exact && exact < mostSamples/2 || len(w.samples) > mostSamples {
			t.Errorf("entry %d is %d old, and %d is shown, from %d samples", stored, exact, lag, len(w.samples))
		}
	}
}
