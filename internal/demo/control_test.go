package demo

import (
	"errors"
	"testing"
	"time"

	"exchange/internal/cluster"
)

func TestAWaitTellsAnEndedDemoFromOneThatHasNotStarted(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	now, later := time.Now(), time.Now().Add(2*startTimeout)
	expect := func(what string, got error, want string) {
		t.Helper()
		if (got == nil) != (want == "") || got != nil && got.Error() != want {
			t.Errorf("%s: %v, want %q", what, got, want)
		}
	}
	early := endWatch{dir: "class"}
	expect("before the start", early.look(cluster.ErrNone, now), "")
	expect("long before the start", early.look(cluster.ErrNone, later), "")
	cluster.NoteEnd("class", errors.New("why"))
	expect("a failure during the wait", early.look(cluster.ErrNone, later), "the demo has failed: why")

	late, next := endWatch{dir: "class"}, endWatch{dir: "class"}
	expect("a failure before the wait", late.look(cluster.ErrNone, now), "")
	expect("no other demo follows", late.look(cluster.ErrNone, later), "the demo has failed: why")
	expect("the next demo is on its way", next.look(cluster.ErrNone, now), "")
	cluster.NoteStart("class")
	expect("the next demo starts slowly", next.look(cluster.ErrNone, later), "")

	killed := endWatch{dir: "class"}
	expect("it runs", killed.look(nil, now), "")
	expect("it was just killed", killed.look(cluster.ErrEnded, now), "")
	expect("it stays dead", killed.look(cluster.ErrEnded, later), "the demo has ended; see its output")
}
