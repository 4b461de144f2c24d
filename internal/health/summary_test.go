package health

import (
	"strings"
	"testing"

	"exchange/internal/records"
	"exchange/internal/replicaapi"
)

// detailedSurvey returns a healthy cluster for which Report has every kind of detail.
func detailedSurvey() Survey {
	s := NewSurvey(healthy(3))
	for id, st := range s.Answers() {
		s.Hashes[id] = "00ff"
		st.Build.Version, st.FeedSession, st.ClusterID = "1.3.0", "DAY1", "c1"
		st.Card, st.Reason = "mlx5_0", "replica 2 died"
		st.Feed.EqualAt, st.Schedule.NextDay = 5, 1
		st.Schedule.TimeZone = "UTC"
		st.Records = new(records.Status)
		st.LeaderChanges = map[string]uint64{"died": 1}
		st.Phases.Instruments = map[string]int{"continuous": 1, "closed": 1}
	}
	return s
}

func TestAHealthyClusterTakesTwoLines(t *testing.T) {
	const want = `leader: replica 1; state hashes of 3 replicas are equal at command 1
the market trades; feed session DAY1; version 1.3.0; cluster version: 1
`
	if got := Summary(detailedSurvey()); len(got) != 2 || textOf(got, Fact) != want {
		t.Errorf("got %v, want:\n%s", got, want)
	}
}

func TestTheSummaryHasWarningsAndWhatIsUnusual(t *testing.T) {
	for want, change := range map[string]func(*replicaapi.Status){
		"DAY1 will be removed":   func(st *replicaapi.Status) { st.Records.Warnings = []string{"DAY1 will be removed"} },
		"no trading day is open": func(st *replicaapi.Status) { st.Closed = true },
		"1 halted":               func(st *replicaapi.Status) { st.Phases.Instruments["halted"] = 1 },
		"): replicas 2, 3":       func(st *replicaapi.Status) { st.Build.Version = "1.4.0" },
		"2 takes effect when":    func(st *replicaapi.Status) { st.Build.ClusterVersion = 2 },
		"logins that stay valid": func(st *replicaapi.Status) { st.Reference.Unfiled = 1 },
	} {
		s := detailedSurvey()
		change(s.Status(1))
		if got := Summary(s); !strings.Contains(textOf(got, Fact)+textOf(got, Warning), want) {
			t.Errorf("%q is not in %v", want, got)
		}
	}
}

func TestAClusterInTroubleHasNoSummary(t *testing.T) {
	for name, change := range map[string]func(*Survey){
		"no leader":        func(s *Survey) { s.Leader = 0 },
		"another leader":   func(s *Survey) { s.Status(3).Leader = 2 },
		"a replica down":   func(s *Survey) { s.Replicas[2].Status = nil },
		"catching up":      func(s *Survey) { s.Status(3).Voter = false },
		"a missing hash":   func(s *Survey) { delete(s.Hashes, 3) },
		"different states": func(s *Survey) { s.Agree = false },
		"different feeds":  func(s *Survey) { s.Status(2).Feed.Differ = []int{1} },
		"a wrong time":     func(s *Survey) { s.Status(1).Clock.Closed = true },
		"held answers":     func(s *Survey) { s.Status(1).HeldFor = heldTooLong },
	} {
		s := detailedSurvey()
		change(&s)
		if got := Summary(s); got != nil {
			t.Errorf("%s: %v", name, got)
		}
	}
}
