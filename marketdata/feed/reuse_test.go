package feed

import (
	"bytes"
	"encoding/binary"
	"testing"
)

func appendNumbers(s *Store, count int) {
	for next := s.Next(); count > 0; count, next = count-1, next+1 {
		s.Append(next, binary.BigEndian.AppendUint64(nil, next))
	}
	s.Publish()
}

func TestArchivedChunksAreReusedUnlessTheyAreLent(t *testing.T) {
	s := NewStore(1 << 30)
	appendNumbers(s, 2*chunkMessages)
	exported := s.Export()
	appendNumbers(s, 2*recentMessages)
	if s.First() != 1 {
		t.Fatalf("the messages before %d are dropped, but not archived", s.First())
	}
	const number = 3 * chunkMessages
	message, _ := s.Read(number)
	seen, reused := map[*chunk]bool{}, 0
	for _, c := range s.dir.Load().chunks {
		seen[c] = true
	}
	const added = 40
	for range added {
		s.Archived(s.Next() - 1)
		appendNumbers(s, chunkMessages)
		if seen[s.last] {
			reused++
		}
		seen[s.last] = true
	}
	if kept := s.Next() - s.First(); kept < recentMessages || kept > recentMessages+2*chunkMessages || reused < added-2 {
		t.Errorf("%d messages are in memory, and %d of %d chunks were reused", kept, reused, added)
	}
	if got := binary.BigEndian.Uint64(message); got != number {
		t.Errorf("message %d has become %d", number, got)
	}
	for _, x := range []Export{exported, s.Export()} {
		var b bytes.Buffer
		_, _ = x.WriteTo(&b)
		if _, err := NewStore(1 << 30).Load(b.Bytes()); err != nil {
			t.Error(err)
		}
	}
}

func TestATrimmedExportReleasesOnlyWhatItOmits(t *testing.T) {
	s := NewStore(1 << 30)
	appendNumbers(s, 4*chunkMessages)
	chunks, trimmed, used := s.dir.Load().chunks, s.Export(), map[*chunk]bool{}
	trimmed.Trim(2*chunkMessages + 5)
	for range 40 {
		s.Archived(s.Next() - 1)
		appendNumbers(s, chunkMessages)
		used[s.last] = true
	}
	for i, c := range chunks {
		if used[c] != (i < 2) {
			t.Errorf("chunk %d: reused is %v", i, used[c])
		}
	}
	var b bytes.Buffer
	_, _ = trimmed.WriteTo(&b)
	if _, err := NewStore(1 << 30).Load(b.Bytes()); err != nil {
		t.Error(err)
	}
}
