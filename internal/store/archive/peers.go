package archive

import (
	"fmt"
	"regexp"
	"slices"
	"time"
)

// Peer calls Answer of another replica's archive.
type Peer func(stream string, before, count uint64) ([]byte, error)

const (
	// askEvery is how often peers are asked for a block that none of them had.
	askEvery = 5 * time.Second
	// askPatience is for how long peers that give an error are asked again.
	askPatience = 500 * time.Millisecond
)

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
		data, err := f.read(nil, first+uint64(i), e)
		if err != nil || len(answer) >= maxBlockBytes {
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

// ask gives a peer's blocks that lead up to a boundary. Peers that do not answer may be busy, and
// are asked again.
func (a *Archive) ask(name string, to boundary, count uint64) (entries []entry, data []byte) {
	if a.o.Peers == nil {
		return nil, nil
	}
	for began := time.Now(); ; time.Sleep(askPatience / 10) {
		answered := true
		for peer := range a.o.Peers {
			answer, err := peer(name, to.block, count)
			if entries, used := fitting(answer, to); len(entries) > 0 {
				return entries, answer[:used]
			}
			answered = answered && err == nil
		}
		if answered || time.Since(began) > askPatience || a.closed.Load() {
			return nil, nil
		}
	}
}

// fetch stores blocks of a peer that lead up to a boundary; false: no peer has one.
func (a *Archive) fetch(s *stream, to boundary, count uint64) bool {
	s.mu.Lock()
	source, inVain := s.source, s.missing == to && time.Now().Before(s.askAt)
	s.mu.Unlock()
	if inVain || a.closed.Load() {
		return false
	}
	entries, data := a.ask(s.name, to, count)
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(entries) == 0 || s.source != source {
		s.missing, s.askAt = to, time.Now().Add(askEvery)
		return false
	}
	err := s.files.write(to.block-uint64(len(entries)), entries, data)
	s.unsynced.Store(true)
	if err == nil {
		err = s.linkOlder()
	}
	a.warn(err)
	return err == nil
}

// fetchTowards fetches the next older blocks of a stream that lacks a block; false: none came.
func (a *Archive) fetchTowards(s *stream, block uint64) bool {
	s.fetching.Lock()
	defer s.fetching.Unlock()
	s.mu.Lock()
	low, lacks := s.low, s.source != nil && s.low.block > block && !s.dropped
	s.mu.Unlock()
	return lacks && a.fetch(s, low, blocksAtOnce)
}

// fetchOlder asks for the next blocks that each stream lacks: this replica was away, or is new.
func (a *Archive) fetchOlder() {
	for _, s := range a.all() {
		if !a.o.GiveWay() {
			a.fetchTowards(s, 0)
		}
	}
}

// Fetch waits until the archive has the source's messages from a number on, as far as any peer has
// them. It is for readers that would not ask a second time.
func (a *Archive) Fetch(source Source, number uint64) {
	block := (number - 1) / BlockMessages
	if s, low, _ := a.linked(source); low > block {
		for a.fetchTowards(s, block) {
		}
	}
}
