package archive

import (
	"fmt"
	"regexp"
	"slices"
	"time"
)

// A Peer calls Archive.Answer at another replica, and returns the result.
type Peer func(stream string, before, count uint64) ([]byte, error)

const (
	// askEvery is how often peers are asked for a block that none of them had.
	askEvery = 5 * time.Second
	// askTimeout is how long a request for blocks is retried while peers return errors.
	askTimeout = 500 * time.Millisecond
)

var streamName = regexp.MustCompile(`^[a-z0-9-]{1,32}$`)

// Answer returns up to count blocks of a stream for another replica. It begins with the block
// before-1 and goes backwards, and puts each block's index entry in front of its bytes. The
// receiver checks whether the blocks belong to its own stream.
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

// fitting verifies a peer's answer, and returns the index entries of the blocks that form a chain
// up to the given boundary, the oldest first. Their offsets are relative to the answer. The result
// used is the number of bytes that those blocks take in the answer.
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

// ask requests the blocks before a boundary from the peers, and returns the first valid answer. If
// a peer fails, it may just be busy, so ask retries until askTimeout has passed.
func (a *Archive) ask(name string, to boundary, count uint64) (entries []entry, data []byte) {
	if a.o.Peers == nil {
		return nil, nil
	}
	for began := time.Now(); ; time.Sleep(askTimeout / 10) {
		answered := true
		for peer := range a.o.Peers {
			answer, err := peer(name, to.block, count)
			if entries, used := fitting(answer, to); len(entries) > 0 {
				return entries, answer[:used]
			}
			answered = answered && err == nil
		}
		if answered || time.Since(began) > askTimeout || a.closed.Load() {
			return nil, nil
		}
	}
}

// fetch gets the blocks before a boundary from a peer, and stores them. It reports whether it has
// stored any block.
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
	s.forgetSync()
	if err == nil {
		err = s.linkOlder()
	}
	a.warn(err)
	return err == nil
}

// fetchTowards fetches the next batch of older blocks if the stream does not yet reach back to the
// given block. It reports whether it has stored any block.
func (a *Archive) fetchTowards(s *stream, block uint64) bool {
	s.fetching.Lock()
	defer s.fetching.Unlock()
	s.mu.Lock()
	low, lacks := s.low, s.source != nil && s.low.block > block && !s.dropped
	s.mu.Unlock()
	return lacks && a.fetch(s, low, blocksAtOnce)
}

// fetchOlder fetches one batch of missing older blocks for each stream. A replica lacks such blocks
// if it is new, or was down.
func (a *Archive) fetchOlder() {
	for _, s := range a.all() {
		if !a.o.GiveWay() {
			a.fetchTowards(s, 0)
		}
	}
}

// Fetch waits until the archive has the source's messages from a sequence number on, as far as any
// peer has them. It is for readers that cannot retry after the background fetch.
func (a *Archive) Fetch(source Source, number uint64) {
	block := (number - 1) / BlockMessages
	if s, low, _ := a.linked(source); low > block {
		for a.fetchTowards(s, block) {
		}
	}
}
