package publish

import (
	"slices"

	"exchange/internal/replicaapi"
)

// Status returns the status of the feed session that is currently served.
func (f *Feed) Status() replicaapi.FeedStatus { return f.now().status() }

func (f *sessionPorts) status() (s replicaapi.FeedStatus) {
	s.Differ = []int{}
	equalAt, differ := f.comparison.status()
	slices.Sort(differ)
	s.EqualAt = equalAt
	s.Differ = append(s.Differ, differ...)
	if f.glimpse != nil {
		k := f.keeper.Status()
		if next := f.store.Whole(); next > 1 && k.Next != 0 && k.Fault == nil {
			s.SnapshotNext = next // The books catch up when a client asks.
		}
		if k.Fault != nil {
			s.SnapshotFault = k.Fault.Error()
		}
		s.SnapshotsSent, s.SnapshotsRefused = f.glimpse.Counts()
	}
	s.First = f.line.store.First()
	s.Connections = f.server.Connections()
	f.line.status(&s)
	if f.requests != nil {
		s.RequestsReceived, s.RequestsAnswered = f.requests.Counts()
	}
	return s
}

// status fills in the counters of this replica's MoldUDP64 publisher, if there is one.
func (l *moldLine) status(s *replicaapi.FeedStatus) {
	if p := l.publisher.Load(); p != nil {
		sent := p.Status()
		s.LinePackets, s.LineErrors, s.LineSkipped, s.LineUnheard = sent.Packets, sent.SendErrors, sent.Skipped,
			sent.Unheard
	}
}
