//go:build long

package endtoend

import (
	"strings"
	"testing"
)

// What the help of status says of TERM is true, and a handover is counted as one.
func TestTermIsAsStatusExplainsIt(t *testing.T) {
	s := newServed(t, nil)
	epoch := func() (leader int, number uint64) {
		t.Helper()
		s.whole()
		s.until("the leader answers", func() bool {
			v := anyCluster.Look(s.addresses, false)
			leader = v.Leader
			if leader != 0 {
				number = v.Status(leader).Epoch
			}
			return leader != 0
		})
		if number%256 != uint64(leader) {
			t.Errorf("replica %d leads with epoch %d", leader, number)
		}
		return leader, number
	}
	s.startAll()
	_, last := epoch()
	for last < 10*256 {
		s.until("the leader hands over", func() bool {
			out, errs, status := run(t, "", "admin", "switchover", "-c", s.file[1])
			t.Log(out, errs)
			return status == 0
		})
		_, next := epoch()
		if next <= last {
			t.Fatalf("epoch %d follows %d", next, last)
		}
		last = next
	}
	expectOutput(t, 0, []string{"status", "--full", "-c", s.file[1]}, "  TERM  ", "handed over")
	s.until("status without --full leaves the details out", func() bool {
		out, _, _ := run(t, "", "status", "-c", s.file[1])
		return strings.Contains(out, "the market trades; ") && !strings.Contains(out, "handed over")
	})
	for id := range s.process {
		s.end(id)
	}
	s.startAll()
	if _, again := epoch(); again >= last {
		t.Errorf("after a restart of all replicas the epoch is %d, and it was %d", again, last)
	}
}
