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

// A Follower receives log entries from a replica's Sender (sender.go), and executes them in its own
// copy of the market. Successive answers may come from different replicas.
type Follower struct {
	replay replay
	at     consensus.Position
	limits book.Limits
	entry  []byte
}

// ErrStale means that a Follower's market no longer fits the replica's log or limits. The caller
// must create a new Follower.
var ErrStale = errors.New("the market has to be loaded again")

// A GapError explains why a replica cannot supply the requested entries or snapshot.
type GapError string

func (e GapError) Error() string { return string(e) }

// An ExecutionError means that this program cannot execute the log, so asking another replica would
// not help.
type ExecutionError struct{ error }

func (e ExecutionError) Unwrap() error { return e.error }

// maxHead and maxEntry are the largest sizes, in bytes, that a Follower accepts for an answer's
// first line and for one entry.
const (
	maxHead  = 16 << 20
	maxEntry = 64 << 20
)

// ReadHead reads the line of JSON that begins a Sender's answer, and checks its format version.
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

// RaiseLimits raises the table sizes in h.Limits to at least the given ones. NewFollower then
// creates its market with these sizes.
func (h *Head) RaiseLimits(to book.Limits) { h.Limits = atLeast(h.Limits, to) }

const useItsProgram = "use the program that the replicas run"

// NewFollower creates a Follower from the snapshot that follows the Head in an answer to AskMarket.
// Next will call step for each command that it executes.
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
	f.replay = replay{Reader: &Reader{o: Options{Limits: &f.limits}, catalog: new(catalog)}, Visitor: Visitor{Step: step}, to: math.MaxInt64}
	if h.FirstSession != "" {
		f.replay.days = []Day{{Session: h.FirstSession, First: 1}}
	}
	if err := f.replay.load(b); err != nil {
		// A GapError lets the caller try another replica, whose snapshot may be intact.
		return nil, GapError(fmt.Sprintf("the market after entry %d cannot be loaded: %v; if the replicas are newer, %s",
			h.Base.Index, err, useItsProgram))
	}
	return f, nil
}

// Position returns the log position after the last entry that Next has read. During a call of the
// step function, that entry is the one being executed.
func (f *Follower) Position() consensus.Position { return f.at }

// Market returns the Follower's market, which has executed all entries up to Position.
func (f *Follower) Market() *book.Market { return f.replay.step.Market }

// Check returns an error that wraps ErrStale if the replica that sent h has higher limits than the
// Follower, or a different log. It accepts a replica that merely lags behind.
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
	// frameBytes is the size of an entry's header in an answer. The header has the entry's position
	// and the length of its payload.
	frameBytes = len(consensus.Position{}.AppendTo(nil)) + 4
)

// Next reads one entry of an answer to AskEntries, and executes it. The error may be a GapError or
// an ExecutionError, or may wrap ErrStale. After any other error, the Follower can continue with a
// new answer.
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
