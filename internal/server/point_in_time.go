package server

import (
	"errors"
	"fmt"
	"io"
	"math"

	"exchange/book"
	"exchange/consensus"
	"exchange/consensus/journal"
	"exchange/internal/config"
	"exchange/internal/records"
)

// Past is the state machine at a moment of its past: a snapshot of a replica's journal, and the
// entries behind it. Nothing of the journal is changed.
type Past struct {
	Market *book.Market
	// At is the position of the last entry in it, From that of the snapshot it was made from.
	At, From consensus.Position
}

// Moment ends a Past: before the first entry above Index, and before the first command after Time
// (ns since the Unix epoch). Zero: no bound.
type Moment struct {
	Index uint64
	Time  int64
}

func (m Moment) index() uint64 {
	if m.Index == 0 {
		return math.MaxUint64
	}
	return m.Index
}

// ReadPast makes the state at a moment.
func ReadPast(v *journal.View, cfg *config.Config, to Moment) (*Past, error) {
	p, err := beginPast(v, cfg, to)
	if err != nil {
		return nil, err
	}
	r, err := v.Read(p.At.Index)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	var events []book.Event
	return p, ReadEntries(r, to.index(), func(entry *journal.Record, commands []book.Command) error {
		for i := range commands {
			if to.Time != 0 && commands[i].Time > to.Time {
				return io.EOF
			}
			events = p.Market.ApplyInParts(commands[i:i+1], events, dropEvents)
		}
		p.At = entry.After
		return nil
	})
}

// ReadEntries calls f with each entry of a journal up to the index last, and with its commands,
// which f must not keep. f ends the reading early with io.EOF.
func ReadEntries(r *journal.Reader, last uint64, f func(*journal.Record, []book.Command) error) error {
	var commands []book.Command
	for {
		entry, err := r.Next()
		if err == nil && entry.After.Index > last {
			return nil
		}
		if err == nil {
			if commands, err = records.AppendCommands(commands[:0], entry.Payload); err != nil {
				return fmt.Errorf("entry %d: %w; was it written by a newer build?", entry.After.Index, err)
			}
			err = f(&entry, commands)
		}
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
	}
}

// beginPast restores the last snapshot before the moment.
func beginPast(v *journal.View, cfg *config.Config, to Moment) (*Past, error) {
	all := v.Snapshots() // the newest first
	fresh := v.First().Index == 0
	for _, s := range all {
		if s.At.Index > to.index() || s.At.Index < v.First().Index {
			continue
		}
		market, err := readMarket(s, cfg)
		if err != nil {
			return nil, fmt.Errorf("the snapshot of entry %d: %w", s.At.Index, err)
		}
		if to.Time == 0 || market.Time() <= to.Time {
			return &Past{Market: market, At: s.At, From: s.At}, nil
		}
	}
	if fresh {
		return &Past{Market: book.NewMarket(cfg.BookLimits())}, nil
	}
	return nil, fmt.Errorf("the journal begins behind entry %d, and has no snapshot from before that moment",
		v.First().Index)
}

// readMarket reads the state machine from a replica's snapshot.
func readMarket(s journal.Snapshot, cfg *config.Config) (*book.Market, error) {
	state, _, err := records.OpenMarket(s)
	if err != nil {
		return nil, err
	}
	defer state.Close()
	b, err := io.ReadAll(state)
	if err != nil {
		return nil, err
	}
	return book.RestoreMarket(cfg.BookLimits(), b)
}
