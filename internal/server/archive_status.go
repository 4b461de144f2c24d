package server

import (
	"errors"
	"fmt"

	"exchange/book"
	"exchange/internal/replicaapi"
	"exchange/internal/store/archive"
	"exchange/internal/store/reports"
)

// gapsListed limits the gaps of each state that a status lists. Its counts include all gaps.
const gapsListed = 10

// archiveStatus says which older messages this replica lacks. It returns nil without an archive.
func (r *Replica) archiveStatus() *replicaapi.ArchiveStatus {
	if r.archive == nil {
		return nil
	}
	s, listed := &replicaapi.ArchiveStatus{Bytes: r.archive.Bytes()}, map[archive.State]int{}
	for _, gap := range r.archive.Gaps() {
		switch messages := gap.Last - gap.First + 1; gap.State {
		case archive.Fetching:
			s.Fetching += messages
		case archive.Gone:
			s.Gone += messages
		case archive.Removed:
			s.Removed += messages
		}
		listed[gap.State]++
		if listed[gap.State] <= gapsListed {
			s.Gaps = append(s.Gaps, r.describeGap(gap))
		}
	}
	if err := r.archive.CannotSave(); err != nil {
		s.CannotSave = err.Error()
	}
	return s
}

// describeGap adds the name by which operators know a gap's stream.
func (r *Replica) describeGap(gap archive.Gap) replicaapi.ArchiveGap {
	of := gap.Stream
	switch session, is := reports.SessionOfStream(gap.Stream); {
	case gap.Stream == archive.FeedName:
		of = "the feed"
	case !is:
		of = fmt.Sprintf("the optional fields of orders (%s)", gap.Stream)
	case session == book.TradeLog:
		of = "the day's list of trades"
	default:
		if name := r.entry.Directory().SessionName(session); name != "" {
			of = fmt.Sprintf("session %s (%s)", name, gap.Stream)
		}
	}
	return replicaapi.ArchiveGap{Gap: gap, Of: of}
}

// logArchive implements archive.Options.Warn.
func (r *Replica) logArchive(err error) {
	var gap archive.Gap
	switch {
	case errors.Is(err, archive.ErrDamaged):
		r.log.Warn().Err(err).Msg("a part of the archive is damaged, so it is fetched from another replica: check the journal's disk")
	case !errors.As(err, &gap):
		r.log.Warn().Err(err).
			Msg("older reports or feed messages may be missing here: check the journal's disk and journal.archive_bytes")
	case gap.State == archive.Gone:
		r.log.Warn().Str("lost", r.describeGap(gap).Text()).
			Msg("no replica has these messages in its archive, so they cannot be sent again")
	default:
		r.log.Warn().Str("missing", r.describeGap(gap).Text()).
			Msg("a client was sent to another replica for messages that cannot be fetched: check the other members and this disk")
	}
}
