package health

import (
	"strings"
	"testing"
	"time"

	"exchange/internal/replicaapi"
)

func TestAFloodIsAWarningThatNamesItsFirm(t *testing.T) {
	s := detailedSurvey()
	st := s.Status(2)
	st.Backlogs = []replicaapi.Backlog{{Participant: "FIRMA", Lasted: 19 * time.Second, Queued: 1024}}
	st.Held, st.HeldFor = "entry 7 must be on 2 disks", 20*time.Millisecond
	const want = `replica 2 answers late, because it waits for disks: entry 7 must be on 2 disks
orders are waiting at replica 2, because they arrive faster than they are executed:
  FIRMA for 19s, with 1024 in the inbox
`
	if got := textOf(Summary(s), Warning); got != want {
		t.Errorf("got:\n%swant:\n%s", got, want)
	}
	st.HeldFor = heldTooLong
	if got := textOf(Report(s, false), Alarm); !strings.Contains(got, "replica 2 acknowledges nothing") {
		t.Errorf("the alarms are %q", got)
	}
}

func TestOneReplicaNamesThoseThatItCannotReach(t *testing.T) {
	all := healthy(3)
	all[0].Status.Unreachable = []int{3}
	const want = "replica 3 is down or cut off, according to replica 1\n"
	if got := textOf(Report(NewSurvey(all[:1]), false), Warning); got != want {
		t.Errorf("the warnings are %q", got)
	}
	if got := textOf(Report(NewSurvey(all), false), Warning); got != "" {
		t.Errorf("replica 3 has answered itself, but the warnings are %q", got)
	}
}

func TestAReplicaWhoseLoopHangsIsNotHealthy(t *testing.T) {
	s := detailedSurvey()
	s.Status(3).DecidedAt, s.Status(3).MonoNow = 1, int64(time.Minute)
	if got := textOf(Report(s, false), Alarm); !strings.Contains(got, "replica 3 has executed nothing for 1m0s") {
		t.Errorf("the alarms are %q", got)
	}
	if got := s.Verdict().Text; !strings.Contains(got, "2 of 3 voters are healthy") {
		t.Errorf("the verdict is %q", got)
	}
}

func TestANewLeaderIsListedWithTheEndOfTheOldOne(t *testing.T) {
	var log EventLog
	var events []replicaapi.Event
	for _, st := range []replicaapi.Status{
		{Leader: 1},
		{Leader: 2, Reason: "the leader is changing"},
		{Leader: 2, LeaderChanges: map[string]uint64{"died": 1}},
	} {
		st.Role = "follower"
		events = log.Note(&st, time.Unix(1, 0))
	}
	if got := events[len(events)-1].Text; got != "replica 2 became the leader after replica 1 died" {
		t.Errorf("the last event is %q", got)
	}
}
