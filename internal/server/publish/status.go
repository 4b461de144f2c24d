package publish

import (
	"slices"

	"exchange/internal/replicaapi"
)

// Status returns the figures of the session that is served.
func (f *Feed) Status() replicaapi.FeedStatus { return f.now().status() }

func (f *sessionPorts) status() (s replicaapi.FeedStatus) {
	s.Differ = []int{}
	equalAt, differ := f.comparison.status()
	slices.Sort(differ)
	s.EqualAt, s.Differ = equalAt, append(s.Differ, differ...)
	if f.glimpse != nil {
		k := f.keeper.Status()
		s.SnapshotNext = k.Next
		if k.Fault != nil {
			s.SnapshotFault = k.Fault.Error()
		}
		s.SnapshotsSent, s.SnapshotsRefused = f.glimpse.Counts()
	}
	s.First, s.Connections = f.line.store.First(), f.server.Connections()
	f.line.status(&s)
	if f.requests != nil {
		s.RequestsReceived, s.RequestsAnswered = f.requests.Counts()
	}
	return s
}

// status adds the line's part.
func (l *moldLine) status(s *replicaapi.FeedStatus) {
	if p := l.publisher.Load(); p != nil {
		sent := p.Status()
		s.LinePackets, s.LineErrors, s.LineSkipped, s.LineUnheard = sent.Packets, sent.SendErrors, sent.Skipped,
			sent.Unheard
	}
}
