package memcached

import (
	"fmt"
	"strconv"
)

var (
	classicCodes = [...]string{stored: "STORED", notStored: "NOT_STORED", exists: "EXISTS", notFound: "NOT_FOUND"}
	metaCodes    = [...]string{stored: "HD", notStored: "NS", exists: "EX", notFound: "NF"}
)

// answer collects the answer to a request. done is the result of its change, or of an mg.
func (s *session) answer(r *request, done *result) {
	line := r.line
	switch r.action {
	case actionChange:
		line = classicAnswer(r.change.mode, done)
	case actionMeta:
		line = s.answerMeta(r, done)
	}
	if line != "" && !r.noreply {
		s.say(line)
	}
}

// classicAnswer is the answer to a command that is neither a meta command nor a retrieval.
func classicAnswer(m mode, done *result) string {
	switch {
	case done.outcome == failed:
		return done.fault
	case done.outcome != stored:
	case m == modeDelete:
		return "DELETED"
	case m == modeTouch:
		return "TOUCHED"
	case m.counts():
		return done.count
	}
	return classicCodes[done.outcome]
}

// answerMeta answers mg, ms, md or ma. It adds the answer itself, or returns the line of an error.
func (s *session) answerMeta(r *request, done *result) (fault string) {
	m := &r.meta
	switch {
	case done.outcome == failed:
		return done.fault
	case m.longOpaque:
		return opaqueTooLong
	case m.has('q') && isRoutine(m.name, done):
		return ""
	}
	value, hit := done.item.value, done.outcome == stored
	if m.name == "ma" {
		value = []byte(done.count)
	}
	withValue := hit && m.has('v') && (m.name == "mg" || m.name == "ma")
	switch {
	case withValue:
		s.out = fmt.Appendf(s.out, "VA %d", len(value))
	case m.name == "mg" && !hit:
		s.out = append(s.out, "EN"...)
	default:
		s.out = append(s.out, metaCodes[done.outcome]...)
	}
	s.out = appendMetaFlags(s.out, r, done)
	if withValue {
		s.sayValue(value)
	} else {
		s.say("")
	}
	return ""
}

// isRoutine tells whether the flag q suppresses the answer.
func isRoutine(name string, done *result) bool {
	if name == "mg" {
		return done.outcome != stored
	}
	return done.outcome == stored && !done.created
}

// appendMetaFlags appends the flags of an answer. Each command ignores the flags that it has no
// answer for.
func appendMetaFlags(out []byte, r *request, done *result) []byte {
	m := &r.meta
	hasItem := done.outcome == stored && (m.name == "mg" || m.name == "ma")
	for i, f := range m.flags {
		switch {
		case f[0] == 'O':
			out = append(append(out, ' '), f...)
		case f[0] == 'k' && m.has('b'):
			out = fmt.Appendf(out, " k%s b", encodeKey(r.change.key))
		case f[0] == 'k':
			out = append(append(out, " k"...), r.change.key...)
		case f[0] == 'c' && (hasItem || m.name == "ms"):
			out = strconv.AppendUint(append(out, " c"...), done.id, 10)
		case f[0] == 'f' && hasItem && m.name == "mg":
			out = strconv.AppendUint(append(out, " f"...), uint64(done.item.flags), 10)
		case f[0] == 's' && hasItem && m.name == "mg":
			out = strconv.AppendInt(append(out, " s"...), int64(done.oldSize), 10)
		case f[0] == 't' && hasItem:
			ttl := done.oldTTL
			if exptime, set := exptimeAfter(m.flags[:i], done.created); set {
				ttl = timeToLive(exptime, done.now)
			}
			out = strconv.AppendInt(append(out, " t"...), ttl, 10)
		}
	}
	return out
}
