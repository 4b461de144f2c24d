package gateway

import (
	"slices"
	"time"
)

// History describes the part of the log that begins at a restore, a forced recovery or a takeover.
type History struct {
	// First is the index of the history's first command.
	First uint64
	// Suffix is appended to the history's ExecIDs, so that they differ from those of lost commands.
	Suffix string
	// FirstMatch is the history's first match number. It is 0 if an older release began the
	// history. Such a history has no effect on MatchSuffix and SequenceBase.
	FirstMatch uint64
	Began      time.Time
}

// SetHistories publishes the log's histories, which must be sorted with the oldest first. Only the
// replica's loop may call it.
func (d *Directory) SetHistories(all []History) { d.histories.Store(&all) }

// ExecIDSuffix returns the Suffix of the history that contains the command with the given index.
func (d *Directory) ExecIDSuffix(index uint64) string {
	if all := d.histories.Load(); all != nil {
		for _, h := range slices.Backward(*all) {
			if h.First <= index {
				return h.Suffix
			}
		}
	}
	return ""
}

// MatchSuffix returns the Suffix of the history that contains the trade with the given match
// number.
func (d *Directory) MatchSuffix(match uint64) string {
	return d.newestHistory(func(h *History) bool { return h.FirstMatch <= match }).Suffix
}

// SequenceBase returns the offset that the WebSocket channel "user" adds to the sequence numbers of
// a command's messages. The offset is the start time of the command's history in µs, so that
// sequence numbers which were lost in a restore are never reused.
func (d *Directory) SequenceBase(index uint64) uint64 {
	return d.newestHistory(func(h *History) bool { return h.First <= index }).sequenceBase()
}

// BaseOfSequence returns the highest SequenceBase that does not exceed the given sequence number.
func (d *Directory) BaseOfSequence(sequence uint64) uint64 {
	return d.newestHistory(func(h *History) bool { return h.sequenceBase() <= sequence }).sequenceBase()
}

func (h History) sequenceBase() uint64 {
	if h.FirstMatch == 0 {
		return 0
	}
	return uint64(h.Began.UnixMicro()) &^ 1
}

// newestHistory returns the newest history that has a FirstMatch and for which fits returns true.
// It returns the zero History if there is none.
func (d *Directory) newestHistory(fits func(*History) bool) History {
	if all := d.histories.Load(); all != nil {
		for i := len(*all) - 1; i >= 0; i-- {
			if h := &(*all)[i]; h.FirstMatch != 0 && fits(h) {
				return *h
			}
		}
	}
	// A demo's reset records no history in the log, but must not reuse sequence numbers either.
	first := History{FirstMatch: 1, Began: time.UnixMicro(d.cfg.ResetAt)}
	if d.cfg.ResetAt != 0 && fits(&first) {
		return first
	}
	return History{}
}
