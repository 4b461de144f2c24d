package archive

import (
	"fmt"
	"regexp"
	"slices"
	"time"
)

// Peer calls Answer of another replica's archive.
type Peer func(stream string, before, count uint64) ([]byte, error)

// askEvery is how often peers are asked for a block that none of them had.
const askEvery = 2 * time.Second

var streamName = regexp.MustCompile(`^[a-z0-9-]{1,32}$`)

// Answer gives another replica some of the blocks before a block, the newest first: of each its
// entry, then its bytes. That replica checks whether they are the ones that it needs.
func (a *Archive) Answer(stream string, before, count uint64) (answer []byte, err error) {
	if !streamName.MatchString(stream) || before > 1<<48 {
		return nil, fmt.Errorf("there is no block %d of a stream %q", before, stream)
	}
	f, first := a.files(stream), before-min(before, count, blocksAtOnce)
	entries, err := f.entries(first, before)
	for i, e := range slices.Backward(entries) {
		data, err := f.read(first+uint64(i), e)
		if err != nil {
			break
		}
		answer = append(e.appendTo(answer), data...)
	}
	return answer, err
}

// fitting gives the entries of an answer that lead up to a boundary, the oldest first, and how many
// of its bytes they take. Their offsets are places in the answer.
func fitting(answer []byte, to boundary) (entries []entry, used int) {
	for to.block > 0 && len(answer)-used >= entryBytes {
		e, rest := decodeEntry(answer[used:]), answer[used+entryBytes:]
		if int(e.length) > len(rest) || e.after != to.mark || e.checksum(to.block-1, rest[:e.length]) != e.sum {
			break
		}
		e.offset = uint64(used + entryBytes)
		used += entryBytes + int(e.length)
		entries, to = append(entries, e), boundary{to.block - 1, e.before}
	}
	slices.Reverse(entries)
	return entries, used
}

// fetch stores blocks of a peer that lead up to a boundary; false: no peer has one.
func (a *Archive) fetch(s *stream, to boundary, count uint64) bool {
	s.mu.Lock()
	source := s.source
	s.mu.Unlock()
	for _, ask := range a.o.Peers {
		answer, _ := ask(s.name, to.block, count) // one that is down has nothing
		if entries, used := fitting(answer, to); len(entries) > 0 {
			s.mu.Lock()
			defer s.mu.Unlock()
			if s.source != source {
				return false
			}
			err := s.files.write(to.block-uint64(len(entries)), entries, answer[:used])
			if s.unsynced.Store(true); err == nil {
				err = s.linkOlder()
			}
			a.warn(err)
			return err == nil
		}
	}
	return false
}

// fetchOlder asks for the next blocks that each stream lacks: this replica was away, or is new.
func (a *Archive) fetchOlder() {
	for _, s := range a.all() {
		s.mu.Lock()
		low, lacks := s.low, s.low.block > 0 && s.dropped != s.source && time.Now().After(s.askAt)
		s.mu.Unlock()
		if lacks && !a.closed.Load() && !a.fetch(s, low, blocksAtOnce) {
			s.mu.Lock()
			s.askAt = time.Now().Add(askEvery)
			s.mu.Unlock()
		}
	}
}
