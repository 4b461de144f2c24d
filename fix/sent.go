package fix

import (
	"sort"
	"strings"
)

// sentRecord describes one stored application message. Its body, without header and trailer, is in
// sentStore.bytes at the offset off.
type sentRecord struct {
	seq  uint64
	time int64
	// msgType is the value of tag 35, padded with NUL.
	msgType [2]byte
	// The field waiting is set if the session has not been logged on since the message was stored.
	waiting bool
	// possResend is set if the Initiator adds PossResend (97=Y) to the message.
	possResend bool
	off, size  int32
}

// sentStore keeps a client's newest application messages for resends, up to a limit on their number
// and on their total size. If the venue asks for an older message, it gets a GapFill.
type sentStore struct {
	// records is a ring buffer in ascending order of sequence numbers. The field first is the index
	// of its oldest element, and the field count is the number of elements in use.
	records      []sentRecord
	first, count int
	// bytes is a ring buffer of the bodies. A body never wraps around the end. w is the offset for
	// the next body.
	bytes []byte
	w     int
}

func newSentStore(messages, bytes int) sentStore {
	return sentStore{records: make([]sentRecord, messages), bytes: make([]byte, bytes)}
}

func (s *sentStore) at(i int) *sentRecord {
	i += s.first
	if i >= len(s.records) {
		i -= len(s.records)
	}
	return &s.records[i]
}

func (s *sentStore) body(r *sentRecord) []byte { return s.bytes[r.off : r.off+r.size] }

func (s *sentStore) evict() {
	s.first++
	if s.first == len(s.records) {
		s.first = 0
	}
	s.count--
}

// add stores a message, and drops the oldest messages to make room. It does not store a body that
// is larger than the whole buffer. seq must be higher than that of every stored message.
func (s *sentStore) add(seq uint64, time int64, msgType string, body []byte, waiting bool) {
	n := len(body)
	if n > len(s.bytes) {
		return
	}
	if s.w+n > len(s.bytes) {
		// The body does not fit before the end of the buffer. Drop the bodies between w and the
		// end, which are the oldest, and continue at the start.
		for s.count > 0 && int(s.at(0).off) >= s.w {
			s.evict()
		}
		s.w = 0
	}
	for s.count > 0 {
		oldest := s.at(0)
		overlaps := int(oldest.off) < s.w+n && s.w < int(oldest.off+oldest.size)
		if !overlaps && s.count < len(s.records) {
			break
		}
		s.evict()
	}
	copy(s.bytes[s.w:], body)
	s.count++
	r := s.at(s.count - 1)
	*r = sentRecord{seq: seq, time: time, waiting: waiting, off: int32(s.w), size: int32(n)}
	copy(r.msgType[:], msgType)
	s.w += n
}

// from returns the index of the first stored message whose sequence number is at least seq.
func (s *sentStore) from(seq uint64) int {
	return sort.Search(s.count, func(i int) bool { return s.at(i).seq >= seq })
}

// markPossResend gives PossResend to each message whose body does not have that field.
func (s *sentStore) markPossResend() {
	for k := range s.count {
		r := s.at(k)
		r.possResend = !strings.Contains("\x01"+string(s.body(r)), "\x0197=")
	}
}

// keepWaiting drops the messages that have been transmitted, and numbers the others from seq on. It
// returns the next free sequence number.
func (s *sentStore) keepWaiting(seq uint64) uint64 {
	kept := 0
	for k := range s.count {
		if r := *s.at(k); r.waiting {
			r.seq = seq + uint64(kept)
			*s.at(kept) = r
			kept++
		}
	}
	s.count = kept
	return seq + uint64(kept)
}
