//go:build long

package endtoend

import (
	"flag"
	"fmt"
	"strings"
	"syscall"
	"testing"

	"exchange/internal/server/peers"
)

var refusedProgram = flag.String("refused-exchange", "", "the program of release 1.5.0, for TestBesideARefusedRelease")

// exitsWithStatus2 waits until a replica has ended in the way that tells a service manager not to
// start it again, and checks that its log has a text.
func (u *upgrading) exitsWithStatus2(id int, says string) {
	u.t.Helper()
	u.until(fmt.Sprint("replica ", id, " exits"), func() bool { return !u.process[id].Alive() })
	if err := u.wait(id); fmt.Sprint(err) != "exit status 2" || !strings.Contains(u.log[id].String(), says) {
		u.t.Fatalf("replica %d has ended with %v, and does not say %q:\n%s", id, err, says, u.log[id].String())
	}
}

// A rolling restart from 1.5.0 is refused, and the old replicas trade on. The upgrade then succeeds
// by the advice, although one member misses it and returns with the old program.
func TestBesideARefusedRelease(t *testing.T) {
	u := startOlder(t, *refusedProgram)
	restart := func(id int, program string) {
		u.program = program
		u.start(id)
	}
	u.end(1) // Replica 1 would be the first choice as a leader.
	restart(1, "")
	u.exitsWithStatus2(1, "stop all replicas and start them with this program, or first upgrade all of them to 2.0.0")
	u.trade()
	restart(1, *refusedProgram)
	u.votes(3)

	// Now the new program starts first, so it meets the old one only afterwards.
	for id := 3; id >= 1; id-- {
		u.end(id)
	}
	restart(1, "")
	u.until("replica 1 waits for the others", func() bool { return strings.Contains(u.log[1].String(), `"level":"warn"`) })
	restart(2, *refusedProgram)
	restart(3, *refusedProgram)
	u.exitsWithStatus2(1, "to 2.0.0 by a rolling restart") // The transport may be the first to refuse.
	u.trade()
	restart(1, *refusedProgram)
	u.votes(3)
	for id, status := range new(u.survey()).Answers() {
		if status.ClusterVersion != 19 {
			t.Fatalf("replica %d has cluster version %d", id, status.ClusterVersion)
		}
	}

	for id := 3; id >= 1; id-- {
		u.end(id)
	}
	restart(1, "")
	restart(2, "")
	u.trade()
	if version := new(u.survey()).Status(1).ClusterVersion; version != peers.LowestVersion {
		t.Fatalf("clients trade under cluster version %d", version)
	}
	restart(3, *refusedProgram)
	u.until("replica 3 asks for the new program", func() bool {
		return strings.Contains(u.log[3].String(), "run the newer program")
	})
	u.trade()
	u.signal(3, syscall.SIGINT) // It has exited by itself, unless it waits for a state.
	_ = u.wait(3)
	restart(3, "")
	u.votes(3)
	u.finish()
}
