package consensus

import (
	"strings"
	"testing"
	"time"
)

func TestAProblemEndsWithItsCause(t *testing.T) {
	s, _ := metered(t, 3, calmFabric(), nil)
	problem := func(id int) string { return s.nodes[id].Status().Problem }
	s.cut(1, 2)
	s.cut(1, 3)
	s.must("1 has lost its quorum, and 2 leads", time.Second, func() bool {
		return strings.HasPrefix(problem(1), "no quorum") && s.nodes[1].role == Follower && s.leads(2, 1)
	})
	s.net.Heal(1, 2)
	s.net.Heal(1, 3)
	s.must("no replica has a problem", time.Second, func() bool { return problem(1)+problem(2)+problem(3) == "" })

	// The next problem does not bring back the old reasons.
	s.crash(2)
	s.crash(1)
	s.must("3 has lost its quorum", time.Second, func() bool { return strings.HasPrefix(problem(3), "no quorum") })
	if got := problem(3); !strings.HasSuffix(got, "; replica 2 died") {
		t.Errorf("the problem is %q", got)
	}
}
