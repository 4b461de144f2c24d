package simulate

import (
	"flag"
	"fmt"
	"os"
	"testing"

	"exchange/internal/testnet"
)

var (
	memberSeeds = flag.String("members", fmt.Sprint("1-", testnet.Share(10)), "seeds of TestMembersChange, FIRST-LAST")
	memberTrace = flag.Bool("members-trace", false, "print what happens in these seeds")
)

// Each of these seeds has changes of members, which only some have otherwise.
func TestMembersChange(t *testing.T) {
	var first, last uint64
	if _, err := fmt.Sscanf(*memberSeeds, "%d-%d", &first, &last); err != nil {
		t.Fatalf("-members %s: give FIRST-LAST", *memberSeeds)
	}
	o, all := Options{members: true}, [cameKinds]int{}
	if *memberTrace {
		o.Trace = os.Stdout
	}
	for seed := first; seed <= last; seed++ {
		r := Run(seed, o)
		if r.Violation != "" {
			t.Errorf("seed %d: %s", seed, r.Violation)
		}
		for k, n := range r.Came {
			all[k] += n
		}
	}
	for _, k := range []came{memberChanges, changesCutShort, membersLeft, connectionsKept} {
		t.Logf("%s: %d", cameNames[k], all[k])
		if all[k] == 0 && last-first >= 9 {
			t.Errorf("%s never came about: the simulation shows less than it should", cameNames[k])
		}
	}
}
