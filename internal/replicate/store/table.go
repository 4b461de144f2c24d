package store

import (
	"encoding/binary"
	"hash/fnv"

	"exchange/kv"
	"exchange/kv/memory"
)

// maxSessions bounds the clients that the store remembers. Then it forgets the one whose last
// request is the oldest.
const maxSessions = 1024

type key = [memory.KeySize]byte

// table is the replicated state: the data, and which requests of each client were executed.
type table struct {
	values   map[key][]byte
	sessions map[uint64]*session
	commands uint64 // executed so far
	// recent is the session of the last request, nil: it is not known. Most come in a row.
	recent   *session
	recentID uint64
}

// session is what the store remembers of a client.
type session struct {
	last     uint64             // number of the last request executed
	outcomes [memory.Slots]byte // of the latest ones, by their number
	used     uint64             // commands when that was
}

func newTable() *table { return &table{values: map[key][]byte{}, sessions: map[uint64]*session{}} }

// open admits a client whose next request has the number. One that had requests before keeps its
// session, unless it was forgotten.
func (t *table) open(id, next uint64) {
	t.commands++
	t.recent = nil
	if s := t.sessions[id]; s != nil || next != 1 {
		return
	}
	if len(t.sessions) == maxSessions {
		oldest := uint64(0)
		for id, s := range t.sessions {
			if first := t.sessions[oldest]; first == nil || s.used < first.used {
				oldest = id
			}
		}
		delete(t.sessions, oldest)
	}
	t.sessions[id] = &session{used: t.commands}
}

// execute executes a request once. value is that of a get, valid until the next call.
func (t *table) execute(id, number uint64, kind byte, body []byte) (outcome byte, value []byte) {
	t.commands++
	if t.recent == nil || t.recentID != id {
		t.recent, t.recentID = t.sessions[id], id
	}
	s := t.recent
	if s == nil || number > s.last+1 || number+memory.Slots <= s.last {
		return kv.Expired, nil
	}
	k := key(body)
	// a repeated one may read a newer value: nobody has seen the first answer
	if kind == kv.KindGet {
		value, outcome = t.values[k], kv.Found
		if value == nil {
			outcome = kv.Missing
		}
	} else if number <= s.last {
		return s.outcomes[number%memory.Slots], nil
	} else {
		outcome = t.change(k, kind, body[memory.KeySize:])
	}
	if number > s.last {
		s.last, s.used = number, t.commands
		s.outcomes[number%memory.Slots] = outcome
	}
	return outcome, value
}

func (t *table) change(k key, kind byte, value []byte) (outcome byte) {
	old := t.values[k]
	outcome = kv.Found
	if old == nil {
		outcome = kv.Missing
	}
	switch {
	case kind == kv.KindDelete:
		delete(t.values, k)
	case old != nil && len(value) == len(old):
		copy(old, value)
	case old != nil && len(value) <= cap(old) && cap(old) < 2*len(value)+memory.KeySize:
		t.values[k] = append(old[:0], value...)
	default:
		t.values[k] = append(make([]byte, 0, max(len(value), 1)), value...) // never nil
	}
	return outcome
}

// digest is equal for equal tables.
func (t *table) digest() (all uint64) {
	for k, v := range t.values {
		h := fnv.New64a()
		h.Write(k[:])
		h.Write(v)
		all += h.Sum64()
	}
	for id, s := range t.sessions {
		h := fnv.New64a()
		h.Write(s.append(nil, id))
		all += h.Sum64()
	}
	return all
}

// append writes the table; read reads one. The format is
//
//	u64 commands, u32 sessions: u64 id, u64 last, u64 used, outcomes
//	u64 values: key, u16 length, value
func (t *table) append(b []byte) []byte {
	b = binary.LittleEndian.AppendUint64(b, t.commands)
	b = binary.LittleEndian.AppendUint32(b, uint32(len(t.sessions)))
	for id, s := range t.sessions {
		b = s.append(b, id)
	}
	b = binary.LittleEndian.AppendUint64(b, uint64(len(t.values)))
	for k, v := range t.values {
		b = append(b, k[:]...)
		b = binary.LittleEndian.AppendUint16(b, uint16(len(v)))
		b = append(b, v...)
	}
	return b
}

func (s *session) append(b []byte, id uint64) []byte {
	le := binary.LittleEndian
	return append(le.AppendUint64(le.AppendUint64(le.AppendUint64(b, id), s.last), s.used), s.outcomes[:]...)
}
