package records

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"math"
	"slices"

	"exchange/book"
	"exchange/consensus"
	"exchange/consensus/journal"
)

// Follower replays the answers of Senders (sender.go) in a market of its own. The answers may come
// from any replicas, one after the other.
type Follower struct {
	replay replay
	at     consensus.Position
	limits book.Limits
	entry  []byte
}

// ErrStale says that a Follower cannot go on with its market, and that a new one is needed.
var ErrStale = errors.New("the market has to be loaded again")

// GapError says why a replica lacks what it was asked for.
type GapError string

func (e GapError) Error() string { return string(e) }

// ExecutionError says that this program cannot execute the log. No other replica would help.
type ExecutionError struct{ error }

func (e ExecutionError) Unwrap() error { return e.error }

// Bounds of what an answer may announce, bytes.
const (
	maxHead  = 16 << 20
	maxEntry = 64 << 20
)

// ReadHead reads the beginning of an answer.
func ReadHead(from *bufio.Reader) (*Head, error) {
	var line []byte
	for len(line) == 0 || line[len(line)-1] != '\n' {
		piece, err := from.ReadSlice('\n')
		line = append(line, piece...)
		if err != nil && (err != bufio.ErrBufferFull || len(line) > maxHead) {
			return nil, fmt.Errorf("the answer has no head: %w", err)
		}
	}
	h := new(Head)
	if err := json.Unmarshal(line, h); err != nil {
		return nil, fmt.Errorf("the answer has no head: %w", err)
	}
	if h.Format != sendFormat {
		return nil, ExecutionError{fmt.Errorf("the replica sends format %d, and this program reads format %d; %s",
			h.Format, sendFormat, useItsProgram)}
	}
	return h, nil
}

// RaiseLimits makes the tables of a market that follows the head at least as large as given.
func (h *Head) RaiseLimits(to book.Limits) { h.Limits = atLeast(h.Limits, to) }

const useItsProgram = "use the program that the replicas run"

// NewFollower reads the market behind the head of an answer to AskMarket. step gets each command of
// the entries that Next reads.
func NewFollower(h *Head, from io.Reader, step func(*Step) error) (*Follower, error) {
	b := &base{histories: h.Histories}
	if h.Base.Index > 0 {
		var snapshot bytes.Buffer
		if _, err := io.CopyN(&snapshot, from, h.MarketBytes); err != nil {
			return nil, fmt.Errorf("read the market: %w", err)
		}
		b.open = func() (io.ReadCloser, int64, error) { return io.NopCloser(&snapshot), h.MarketBytes, nil }
	}
	f := &Follower{at: h.Base, limits: h.Limits}
	f.replay = replay{Reader: &Reader{o: Options{Limits: &f.limits}, shelf: new(shelf)}, Visitor: Visitor{Step: step}, to: math.MaxInt64}
	if h.FirstSession != "" {
		f.replay.days = []Day{{Session: h.FirstSession, First: 1}}
	}
	if err := f.replay.load(b); err != nil { // another replica's file may be whole
		return nil, GapError(fmt.Sprintf("the market after entry %d cannot be loaded: %v; if the replicas are newer, %s",
			h.Base.Index, err, useItsProgram))
	}
	return f, nil
}

// Position is behind the last entry that Next has read. In a step, that is the step's entry.
func (f *Follower) Position() consensus.Position { return f.at }

// Market is the market at Position.
func (f *Follower) Market() *book.Market { return f.replay.step.Market }

// Check returns an error that wraps ErrStale if the entries behind a head cannot continue the
// market. A replica that is merely behind is no error.
func (f *Follower) Check(h *Head) error {
	switch {
	case atLeast(f.limits, h.Limits) != f.limits:
		return fmt.Errorf("replica %d has higher limits now: %w", h.Replica, ErrStale)
	case h.Applied < f.at.Index && h.Time > f.Market().Time():
		return f.otherLog()
	}
	return nil
}

func (f *Follower) otherLog() error {
	return fmt.Errorf("the replica has another entry %d now: %w", f.at.Index, ErrStale)
}

var (
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
	// frameBytes is the length of what comes before an entry's payload.
	frameBytes = len(consensus.Position{}.AppendTo(nil)) + 4
)

// Next reads one entry of an answer to AskEntries, and executes it. The error may be a GapError or
// an ExecutionError, or wrap ErrStale. After any other error, the next answer can be read.
func (f *Follower) Next(from *bufio.Reader) error {
	frame, err := from.Peek(frameBytes)
	if err != nil {
		return err
	}
	after, rest, _ := consensus.DecodePosition(frame)
	size := frameBytes + int(binary.LittleEndian.Uint32(rest))
	if size > maxEntry {
		return fmt.Errorf("the answer is damaged: it announces an entry of %d bytes", size)
	}
	f.entry = slices.Grow(f.entry[:0], size)[:size]
	if _, err := io.ReadFull(from, f.entry); err != nil {
		return err
	}
	payload := f.entry[frameBytes:]
	if after.Index == 0 {
		return GapError(payload)
	}
	if after.Index != f.at.Index+1 || after.Chain != crc32.Update(f.at.Chain, castagnoli, payload) {
		return f.otherLog()
	}
	f.at = after
	if err := f.replay.execute(&journal.Record{After: after, Payload: payload}); err != nil {
		return ExecutionError{err}
	}
	return nil
}
