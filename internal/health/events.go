package health

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"exchange/internal/replicaapi"
)

// keptEvents bounds the events of a replica, and those of a survey.
const keptEvents = 20

// EventLog finds events by comparing each status of one replica with the status before. The zero
// value is ready for use, by one goroutine.
type EventLog struct {
	// last is the previous status, and led the latest one in which the replica knew a leader.
	last, led *replicaapi.Status
	// outage is true if the replica has been without a majority since led.
	outage bool
	events []replicaapi.Event
}

// Note takes the replica's next status, and returns the latest events. It never changes a slice
// that it has returned, so other goroutines may read the slice.
func (l *EventLog) Note(s *replicaapi.Status, now time.Time) []replicaapi.Event {
	for _, text := range ownChanges(l.last, s) {
		l.add(replicaapi.Event{Time: now.UnixNano(), Text: fmt.Sprintf("replica %d %s", s.ID, text)})
	}
	l.last, l.outage = s, l.outage || !s.Majority
	// A replica that is catching up goes through changes that happened long ago. And while it
	// gives a reason, it may know the next leader, but has not counted the change yet.
	if s.Leader != 0 && s.Reason == "" && (s.Role == "leader" || s.Role == "follower") {
		for _, text := range sharedChanges(l.led, s, l.outage) {
			l.add(replicaapi.Event{Time: now.UnixNano(), Text: text, Shared: true})
		}
		l.led, l.outage = s, !s.Majority
	}
	return l.events
}

func (l *EventLog) add(e replicaapi.Event) {
	kept := l.events[max(0, len(l.events)+1-keptEvents):]
	l.events = append(slices.Clone(kept), e)
}

// ownChanges describes what has happened to the replica itself.
func ownChanges(old, s *replicaapi.Status) (texts []string) {
	if old == nil {
		return []string{"started"}
	}
	if old.Majority && !s.Majority {
		texts = append(texts, "lost contact with the majority")
	}
	if old.DiskHung == 0 && s.DiskHung > 0 {
		texts = append(texts, "found that its disk hangs")
	}
	if old.DiskHung > 0 && s.DiskHung == 0 {
		texts = append(texts, "found that its disk works again")
	}
	if old.JournalDamage == "" && s.JournalDamage != "" {
		texts = append(texts, "found that its journal is missing or damaged")
	}
	if old.JournalDamage != "" && s.JournalDamage == "" {
		texts = append(texts, "repaired its journal")
	}
	for _, id := range old.Confirmed {
		if old.Role == "leader" && s.Role == "leader" && !slices.Contains(s.Confirmed, id) {
			texts = append(texts, fmt.Sprintf("lost contact with replica %d", id))
		}
	}
	return texts
}

// leaderEnds has the words for the keys of Status.LeaderChanges.
var leaderEnds = []struct{ key, text string }{
	{"died", "died"}, {"silent", "fell silent"}, {"handed_over", "handed over"}, {"gave_up", "lost its majority"},
}

// sharedChanges describes what has happened to the cluster.
func sharedChanges(old, s *replicaapi.Status, outage bool) (texts []string) {
	if old == nil {
		return []string{fmt.Sprintf("replica %d is the leader", s.Leader)}
	}
	if s.Leader != old.Leader {
		texts = append(texts, describeNewLeader(old, s, outage))
	}
	if old.ClusterVersion == 0 || old.Commands == 0 { // The market is being founded or loaded.
		return texts
	}
	if s.ClusterVersion > old.ClusterVersion {
		texts = append(texts, fmt.Sprintf("cluster version %d took effect", s.ClusterVersion))
	}
	if s.Closed && !old.Closed {
		texts = append(texts, "the trading day ended")
	}
	if s.FeedSession != old.FeedSession {
		texts = append(texts, "the trading day "+s.FeedSession+" began")
	}
	if s.Halted && !old.Halted {
		texts = append(texts, "the market was halted")
	}
	if !s.Halted && old.Halted {
		texts = append(texts, "the halt of the market ended")
	}
	return texts
}

func describeNewLeader(old, s *replicaapi.Status, outage bool) string {
	text := fmt.Sprintf("replica %d became the leader after replica %d", s.Leader, old.Leader)
	for _, end := range leaderEnds {
		if s.LeaderChanges[end.key] > old.LeaderChanges[end.key] {
			return text + " " + end.text
		}
	}
	if outage {
		return text + " and a loss of the majority"
	}
	return text
}

// Events returns the latest events of all replicas, the newest first. Every replica notes the
// shared events, so they are taken only from the replica that remembers the oldest one.
func (s *Survey) Events() []replicaapi.Event {
	witness, since := 0, int64(0)
	for id, st := range s.Answers() {
		for _, e := range st.Events {
			if e.Shared && (witness == 0 || e.Time < since) && (st.Majority || s.Leader == 0) {
				witness, since = id, e.Time
			}
		}
	}
	all := []replicaapi.Event{}
	for id, st := range s.Answers() {
		for _, e := range slices.Backward(st.Events) {
			if !e.Shared || id == witness {
				all = append(all, e)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b replicaapi.Event) int { return cmp.Compare(b.Time, a.Time) })
	return all[:min(len(all), keptEvents)]
}
