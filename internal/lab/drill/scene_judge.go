package drill

import (
	"fmt"
)

// findings counts what one check found wrong, and keeps the first texts.
type findings struct {
	count  int
	faults []string
}

func (f *findings) fault(format string, args ...any) {
	f.count++
	if len(f.faults) < 10 {
		f.faults = append(f.faults, fmt.Sprintf(format, args...))
	}
}

// fault adds a text to the report's faults, up to a bound.
func (s *scene) fault(format string, args ...any) {
	if r := &s.report; len(r.Faults) < 40 {
		r.Faults = append(r.Faults, fmt.Sprintf(format, args...))
	}
}

// judge compares everything that is known.
func (s *scene) judge() {
	r, fault := &s.report, s.fault
	s.countConnections()
	for _, l := range s.loads {
		l.judge(r, fault)
	}
	for _, l := range s.restLoads {
		l.judge(r, fault)
		r.RESTRetries, r.RESTResent = r.RESTRetries+int(l.client.Repeats.Load()), r.RESTResent+int(l.resent.Load())
	}
	s.judgeReplicas(fault)
	s.feed.mu.Lock()
	overOUCH, missing := s.feed.record.place(r.placed)
	r.operations = append(r.operations, overOUCH...)
	if missing > 0 {
		r.Lost += missing
		fault("%d orders that were acknowledged over OUCH or REST never came on the feed", missing)
	}
	r.Witnessed = len(r.operations)
	r.OrderLatency, r.OrderLatencyDisturbed = s.phases.latencies(r.operations)
	r.Around = around(s.phases.struck, r.operations, distribution(s.outages).Max)
	var why string
	r.Misordered, why = misordered(r.operations)
	if why != "" {
		fault("%s", why)
	}
	if s.o.Running == nil {
		rules := s.feed.record.replay(r.operations, r.fills)
		r.Replayed, r.RuleFaults = rules.messages, r.RuleFaults+rules.count
		for _, f := range rules.faults {
			fault("%s", f)
		}
	}
	r.FeedGaps, r.FeedContradictions = s.feed.gaps, s.feed.contradictions
	for name := range s.feed.sessions {
		r.FeedSession = name
	}
	if n := len(s.feed.sessions); n > 1 {
		r.FeedContradictions += n - 1
	}
	r.FeedMessages, r.LineMessages = uint64(max(s.feed.content.len-1, 0)), s.feed.lineMessages
	for _, f := range s.feed.faults {
		fault("%s", f)
	}
	s.feed.mu.Unlock()
	for _, v := range s.receivers {
		r.Receivers = append(r.Receivers, v.status())
	}
	r.FeedGaps += s.feed.missing()
}

// judgeReplicas compares the replicas' states with each other, and the number of orders left with
// none.
func (s *scene) judgeReplicas(fault func(string, ...any)) {
	v := s.cluster.Client().Look(s.adminPorts(), s.o.Running == nil)
	if !v.Agree {
		s.report.Diverged++
		fault("state hashes at command %d differ: %v", v.CommonIndex, v.Hashes)
	}
	for _, status := range v.Answers() {
		s.report.FalseAlarms = max(s.report.FalseAlarms, status.FalseAlarms)
	}
	if v.FeedAlarm() {
		s.report.FeedContradictions++
		fault("a replica raises the feed's alarm: it saw another one with another feed, or books cannot be built from its own")
	}
	full := map[uint64]string{} // by command index
	for _, st := range v.Replicas {
		if st.Status == nil || s.o.Running != nil {
			continue
		}
		if why := st.Status.FullHashMissing; why != "" {
			fault("replica %d gives no hash of its whole state: %s", st.ID, why)
			continue
		}
		if was, ok := full[st.Status.Commands]; ok && was != st.Status.FullHash {
			s.report.Diverged++
			fault("the whole state of replica %d after command %d has hash %s, another's has %s", st.ID, st.Status.Commands, st.Status.FullHash, was)
		}
		full[st.Status.Commands] = st.Status.FullHash
		if st.ID == v.Leader && st.Status.Resting > 0 && s.report.Loss == nil {
			s.report.Doubled += st.Status.Resting
			fault("%d orders rest that no client knows of", st.Status.Resting)
		}
	}
}
