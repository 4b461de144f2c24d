package gateway

import (
	"slices"
	"time"
)

// History is a part of the log that was written after a restore or a recovery.
type History struct {
	First  uint64 // index of its first command
	Suffix string // of its ExecIDs
	// FirstMatch is its first match number; 0: an older program has begun the history, and has
	// given it no TradeReportIDs and no sequences of its own.
	FirstMatch uint64
	Began      time.Time
}

// SetHistories publishes the histories of the log, the oldest first. The loop's.
func (d *Directory) SetHistories(all []History) { d.histories.Store(&all) }

// ExecIDSuffix is that of the history which has the command (fix.HistoryTable).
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

// MatchSuffix is the ExecIDSuffix of the history which has a trade.
func (d *Directory) MatchSuffix(match uint64) string {
	return d.newestHistory(func(h *History) bool { return h.FirstMatch <= match }).Suffix
}

// SequenceBase is added to the sequences of the channel user that follow from a command. It is the
// beginning of the command's history in µs, so a sequence of a lost history never comes again.
func (d *Directory) SequenceBase(index uint64) uint64 {
	return d.newestHistory(func(h *History) bool { return h.First <= index }).sequenceBase()
}

// BaseOfSequence returns the highest SequenceBase that is not above a sequence.
func (d *Directory) BaseOfSequence(sequence uint64) uint64 {
	return d.newestHistory(func(h *History) bool { return h.sequenceBase() <= sequence }).sequenceBase()
}

func (h History) sequenceBase() uint64 {
	if h.FirstMatch == 0 {
		return 0
	}
	return uint64(h.Began.UnixMicro()) &^ 1
}

// newestHistory returns the last history with a FirstMatch that fits; the zero value: none does.
func (d *Directory) newestHistory(fits func(*History) bool) History {
	if all := d.histories.Load(); all != nil {
		for i := len(*all) - 1; i >= 0; i-- {
			if h := &(*all)[i]; h.FirstMatch != 0 && fits(h) {
				return *h
			}
		}
	}
	// The market after a demo's reset has no marks in its log, but needs sequences of its own too.
	first := History{FirstMatch: 1, Began: time.UnixMicro(d.cfg.ResetAt)}
	if d.cfg.ResetAt != 0 && fits(&first) {
		return first
	}
	return History{}
}
