package demo

import "testing"

func TestWhoCanKnowAFlowsSeed(t *testing.T) {
	const shared, alone = true, false
	for _, c := range []struct {
		what string
		a, b uint64
		same bool
	}{
		{"one seed", seedOfFlow("s", shared, 0, 0), seedOfFlow("s", alone, 0, 0), true},
		{"a test market without a seed", seedOfFlow("", alone, 0, 0), seedOfFlow("", alone, 0, 0), true},
		{"two seeds", seedOfFlow("s", shared, 0, 0), seedOfFlow("t", shared, 0, 0), false},
		{"two flows", seedOfFlow("s", shared, 0, 0), seedOfFlow("s", shared, 1, 0), false},
		{"two lessons", seedOfFlow("s", shared, 0, 0), seedOfFlow("s", shared, 0, 5000), false},
		{"a class without a seed", seedOfFlow("", shared, 0, 0), seedOfFlow("", shared, 0, 0), false},
	} {
		if (c.a == c.b) != c.same {
			t.Errorf("%s: the flows have the seeds %d and %d", c.what, c.a, c.b)
		}
	}
}
