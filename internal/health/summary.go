package health

import (
	"fmt"
	"slices"
)

// Summary describes a healthy cluster in two lines. After them come all warnings, what is unusual,
// and the lag of each other site and bridge. Summary returns nil if the cluster is not healthy,
// because any line of Report may then help to find the cause.
func Summary(s Survey) []Line {
	leader := s.Status(s.Leader)
	healthy, voters := s.healthyVoters()
	if leader == nil || healthy < voters || len(s.Hashes) < len(s.Replicas) {
		return nil
	}
	for _, st := range s.Answers() {
		if st.Leader != s.Leader {
			return nil
		}
	}
	market := "the market trades"
	if why := whyPaused(leader); why != "" {
		market = "the market does not trade: " + why
	}
	out := &report{brief: true}
	fmt.Fprintf(out, "leader: replica %d; state hashes of %d replicas are equal at command %d\n",
		s.Leader, len(s.Hashes), s.CommonIndex)
	fmt.Fprintf(out, "%s; feed session %s; version %s; cluster version: %d\n",
		market, leader.FeedSession, leader.Build.Version, leader.ClusterVersion)
	printReport(out, s, false)
	if s.Held() != nil || slices.ContainsFunc(out.lines, func(l Line) bool { return l.Level == Alarm }) {
		return nil
	}
	return out.lines
}
