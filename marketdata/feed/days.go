package feed

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"sort"
	"time"
)

// An ITCH message has the time of day, but no date. So the store keeps the dates separately.
// Readers on all replicas then give a message the same date, even after days without messages.

// day marks a change of date in the feed. The field number is the sequence number of the first
// message with that date. The field midnight is the start of the day in UTC, in nanoseconds since
// the Unix epoch.
type day struct {
	number   uint64
	midnight int64
}

const nanosPerDay = int64(24 * time.Hour)

// AppendAt is like Append, and also records the message's date. The parameter "at" is the message's
// time in nanoseconds since the Unix epoch. Times go backwards only if an operator sets the
// market's time back.
func (s *Store) AppendAt(number uint64, at int64, message []byte) {
	if uint64(at-s.today) >= uint64(nanosPerDay) {
		s.beginDay(number, at-at%nanosPerDay)
	}
	s.Append(number, message)
}

// beginDay records that a new date begins at the given feed number. The store never drops dates,
// because the messages in the archive need them too.
func (s *Store) beginDay(number uint64, midnight int64) {
	if midnight == s.today {
		return
	}
	s.today = midnight
	days := *s.days.Load()
	days = append(days[:len(days):len(days)], day{number, midnight})
	s.days.Store(&days)
}

// addDays takes the dates that another store has exported, and records those that this store does
// not have yet. It compares their messages' sequence numbers and not the dates, because a later
// message has an earlier date if the market's time was set back.
func (s *Store) addDays(days []day) {
	var last uint64
	if known := *s.days.Load(); len(known) > 0 {
		last = known[len(known)-1].number
	}
	for _, d := range days {
		if d.number > last {
			s.beginDay(d.number, d.midnight)
		}
	}
}

// Midnight returns the start of the UTC day on which a message was sent, in nanoseconds since the
// Unix epoch. It returns false if no date was recorded at or before that message.
func (s *Store) Midnight(number uint64) (int64, bool) {
	days := *s.days.Load()
	i := sort.Search(len(days), func(i int) bool { return days[i].number > number })
	if i == 0 {
		return 0, false
	}
	return days[i-1].midnight, true
}

// appendDays encodes the dates of all messages whose sequence numbers are less than the parameter
// "next". It appends a checksum after them.
func appendDays(b []byte, days []day, next uint64) []byte {
	for len(days) > 0 && days[len(days)-1].number >= next {
		days = days[:len(days)-1]
	}
	b = binary.LittleEndian.AppendUint64(b, uint64(len(days)))
	hash := hashWord(hashStart, uint64(len(days)))
	for _, d := range days {
		b = binary.LittleEndian.AppendUint64(b, d.number)
		b = binary.LittleEndian.AppendUint64(b, uint64(d.midnight))
		hash = hashWord(hashWord(hash, d.number), uint64(d.midnight))
	}
	return binary.LittleEndian.AppendUint64(b, hash)
}

// loadDays decodes what appendDays wrote, and returns the remaining bytes of b.
func loadDays(b []byte) (days []day, rest []byte, err error) {
	word := func() (v uint64) {
		v = binary.LittleEndian.Uint64(b)
		b = b[8:]
		return v
	}
	count := word()
	if count > uint64(len(b))/16 || len(b) < int(16*count)+8 {
		return nil, nil, fmt.Errorf("feed: content cut in its %d days: %w", count, io.ErrUnexpectedEOF)
	}
	hash := hashWord(hashStart, count)
	for range count {
		d := day{number: word(), midnight: int64(word())}
		hash = hashWord(hashWord(hash, d.number), uint64(d.midnight))
		days = append(days, d)
	}
	if word() != hash {
		return nil, nil, errors.New("feed: the days of the content are damaged")
	}
	return days, b, nil
}
