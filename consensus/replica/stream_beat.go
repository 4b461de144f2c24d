package replica

import "exchange/internal/planted"

// A firewall may cut only the connections that a member opens to the leader. The leader then still
// reads the member's signs of life, and the member cannot even say that it has closed its stream.
// So a member with a stream WRITEs a beat to the leader, and the leader ends a stream when no
// control word of its member changes. The sessions of that member count as absent then.
//
// A beat is the member's incarnation and a counter. An earlier program writes none, so its stream
// ends only if not even its wish has arrived.

const beatShift = 32

// countBeats lets the beat change several times within the silence that a leader allows.
func (s *Streams) countBeats(passed int64) {
	o := &s.own
	o.sinceBeat += passed
	if o.sinceBeat >= s.silence()/timeoutParts {
		o.sinceBeat = 0
		o.beats++
	}
}

// writeBeat brings the beat at the leader up to date.
func (s *Streams) writeBeat(l *streamLink) {
	beat := s.r.start.number<<beatShift | uint64(s.own.beats)
	if s.own.wish.open() && l.copy.beat != beat && l.ready() &&
		s.rings.postWords(l, controlAt(s.local(), wordBeat), beat) {
		l.copy.beat = beat
	}
}

// watchWrites counts for how long a leader has got no WRITE of each member.
func (s *Streams) watchWrites(passed int64) {
	if !s.r.lead.current {
		return
	}
	for i := range s.all.sources {
		m, g := &s.all.sources[i], s.rings
		words := [...]uint64{g.control(m.id, wordWish), g.control(m.id, wordEnd), g.control(m.id, wordBeat)}
		m.unheard += min(passed, s.silence()/timeoutParts)
		if words != m.words {
			m.words, m.unheard = words, 0
		}
	}
}

// unheard tells whether the WRITEs of a member's stream do not arrive.
func (s *Streams) unheard(m *source, number uint64) bool {
	if m.unheard < s.silence() || planted.Bug("a member that is read has a stream") {
		return false
	}
	wished, beat := wish(m.words[0]), m.words[2]
	return wished.number() < m.at.Number && number == m.at.Number || beat>>beatShift == number>>incarnationShift
}
