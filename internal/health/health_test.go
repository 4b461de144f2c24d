package health

import (
	"slices"
	"strings"
	"testing"
	"time"

	"exchange/internal/records"
	"exchange/internal/replicaapi"
)

// textOf joins the lines of one level.
func textOf(lines []Line, level Level) (text string) {
	for _, line := range lines {
		if line.Level == level {
			text += line.Text + "\n"
		}
	}
	return text
}

type answers = []ReplicaStatus

// healthy returns the answers of voters of which the first leads.
func healthy(voters int) (all answers) {
	for id := 1; id <= voters; id++ {
		all = append(all, ReplicaStatus{ID: id, Status: &replicaapi.Status{ID: id, Role: "follower", Leader: 1,
			Voter: true, Majority: true, Serving: true, ClusterVersion: 1, Commands: 1,
			Phases: replicaapi.PhasesStatus{Instruments: map[string]int{"continuous": 1, "halted": 1}}}})
	}
	all[0].Status.Role = "leader"
	return all
}

func TestVerdict(t *testing.T) {
	for _, c := range []struct {
		voters int
		change func(answers)
		level  Level
		says   string
	}{
		{3, func(answers) {}, Fact, "The market trades, and replica 1 leads. The cluster survives 1 more failure: 3 of 3"},
		{5, func(answers) {}, Fact, "survives 2 more failures"},
		{4, func(answers) {}, Fact, "survives 1 more failure"},
		{1, func(answers) {}, Warning, "no further failure"},
		{3, func(a answers) { a[2] = ReplicaStatus{ID: 3, Down: true} }, Warning, "healthy. Replica 3 is down."},
		{1, func(a answers) { a[0].Status.DecidedAt, a[0].Status.MonoNow = 1, 9e9 }, Alarm, "nothing for 9s"},
		{5, func(a answers) { a[2].Status = nil }, Warning, "1 more failure: 4 of 5"},
		{4, func(a answers) { a[3] = ReplicaStatus{ID: 4, NonVoter: true} }, Fact, "1 more failure: 3 of 3"},
		{3, func(a answers) { a[2].Status.Voter = false }, Warning, "no further failure: 2 of 3"},
		{3, func(a answers) { a[2].Status.Majority = false }, Warning, "no further failure"},
		{3, func(a answers) { a[2].Status.DiskHung = time.Minute }, Warning, "no further failure"},
		{3, func(a answers) { a[2].Status.JournalDamage = "a file is gone" }, Warning, "no further failure"},
		{3, func(a answers) { a[2].Status.StateDiffer = []int{1} }, Alarm, "The replicas differ"},
		{3, func(a answers) { a[0].Status = nil }, Alarm, "does not trade: there is no leader"},
		{3, func(a answers) { a[0].Status, a[1].Status = nil, nil }, Alarm, "does not trade: no quorum"},
		{3, func(a answers) { a[0].Status.HeldFor = time.Minute }, Alarm, "does not trade: no order"},
		{3, func(a answers) { a[0].Status.Clock.Closed = true }, Alarm, "does not trade: the market's time"},
		{3, func(a answers) { a[0].Status.Halted = true }, Warning, "does not trade: an operator"},
		{3, func(a answers) { a[0].Status.Closed = true }, Warning, "does not trade: no trading day"},
		{3, func(a answers) { a[0].Status.Phases.Instruments["continuous"] = 0 }, Warning, "closed or halted"},
	} {
		all := healthy(c.voters)
		c.change(all)
		s := NewSurvey(all)
		if got := s.Verdict(); got.Level != c.level || !strings.Contains(got.Text, c.says) {
			t.Errorf("got %v, want %s and %q", got, c.level, c.says)
		}
	}
}

// The operator's page folds the facts away, so no problem may be among them.
func TestProblemsAreAlarmsOrWarnings(t *testing.T) {
	problems := func(all answers) string {
		lines := Report(NewSurvey(all), false)
		return textOf(lines, Alarm) + textOf(lines, Warning)
	}
	if got := problems(healthy(3)); got != "" {
		t.Errorf("a healthy cluster has the problems:\n%s", got)
	}
	all := healthy(3)
	st := all[0].Status
	st.Records = &records.Status{Warnings: []string{"DAY1 will be removed"}}
	st.Unbacked = []replicaapi.Unbacked{{Currency: "BTC", Amount: "2"}}
	st.Busy = replicaapi.BusyStatus{Instruments: 1, Longest: []replicaapi.BusyInstrument{{Symbol: "ABC"}}}
	st.DiskFree, st.DiskSize = 1<<30, 20<<30
	st.InForce, st.LoweredFrom = "memory", "disk"
	st.StateDiffer = []int{2}
	st.Halted = true
	st.Standby = []replicaapi.Standby{{Site: "north", Members: []int{3}}}
	all[2] = ReplicaStatus{ID: 3, Error: "no answer"}
	got := problems(all)
	for _, want := range []string{"DAY1 will be removed", "2 BTC", "ABC is busy", "less than a tenth", "was lowered",
		"state of replica 1 differs", "market is halted", "site north", "replica 3: no answer"} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is not among the problems:\n%s", want, got)
		}
	}
}

func TestAnEventIsListedOnceAndOutlastsARestart(t *testing.T) {
	all, logs, now := healthy(3), make([]EventLog, 3), time.Unix(1, 0)
	step := func(change func(*replicaapi.Status)) {
		for i := range all {
			now = now.Add(time.Second)
			st := *all[i].Status
			change(&st)
			st.Events = logs[i].Note(&st, now)
			all[i].Status = &st
		}
	}
	step(func(*replicaapi.Status) {})
	step(func(st *replicaapi.Status) { st.Leader = 0 })
	step(func(st *replicaapi.Status) { st.Leader, st.LeaderChanges = 2, map[string]uint64{"died": 1} })
	logs[0] = EventLog{}
	step(func(st *replicaapi.Status) { st.Halted = true })
	s := NewSurvey(all)
	var got []string
	for _, e := range s.Events() {
		got = append(got, e.Text)
	}
	want := []string{"the market was halted", "replica 1 started", "replica 2 became the leader after replica 1 died",
		"replica 3 started", "replica 1 is the leader", "replica 2 started"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q\nwant %q", got, want)
	}
	for range 2 * keptEvents {
		step(func(st *replicaapi.Status) { st.Halted = !st.Halted })
	}
	if kept := len(all[0].Status.Events); kept != keptEvents {
		t.Errorf("a replica keeps %d events", kept)
	}
}

func TestStatusNamesSpuriousFailoversAndAFullArchive(t *testing.T) {
	all := healthy(3)
	all[1].Status.SpuriousFailovers = 1
	if lines := Report(NewSurvey(all), false); !strings.Contains(textOf(lines, Fact), "spurious failovers in the last hour: 1") {
		t.Errorf("the report is %v", lines)
	}
	all[2].Status.SpuriousFailovers = 3
	all[2].Status.Archive = &replicaapi.ArchiveStatus{CannotSave: "no space left on device"}
	warnings := textOf(Report(NewSurvey(all), false), Warning)
	for _, want := range []string{"spurious failovers in the last hour: 3", "replica 3 cannot save messages: no space left"} {
		if !strings.Contains(warnings, want) {
			t.Errorf("the warnings %q lack %q", warnings, want)
		}
	}
}
