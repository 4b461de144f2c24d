package replicaapi

import (
	"fmt"

	"exchange/internal/store/archive"
)

// ArchiveStatus says which older reports and feed messages a replica cannot send again.
type ArchiveStatus struct {
	Bytes int64 `json:"bytes"`
	// These fields count the messages in each archive.State.
	Fetching uint64 `json:"fetching"`
	Gone     uint64 `json:"gone"`
	Removed  uint64 `json:"removed"`
	// CannotSave is the error that keeps new messages from being saved, such as a full disk.
	CannotSave string `json:"cannot_save,omitempty"`
	// Gaps lists the first few gaps of each state.
	Gaps []ArchiveGap `json:"gaps,omitempty"`
}

// ArchiveGap is a range of missing messages.
type ArchiveGap struct {
	archive.Gap
	// Of names the stream for an operator, such as "the feed".
	Of string `json:"of"`
}

// Text names the messages for an operator.
func (g ArchiveGap) Text() string {
	return fmt.Sprintf("messages %d to %d of %s", g.First, g.Last, g.Of)
}

// ArchiveGapsKey is the query with which ArchivePath answers with ArchiveGaps. A replica refuses it
// if it has no archive or no state.
const ArchiveGapsKey = "gaps"

// ArchiveGaps lists all gaps of a replica that has just looked at its files.
type ArchiveGaps struct {
	Bytes int64         `json:"bytes"`
	Gaps  []archive.Gap `json:"gaps"`
}

// ArchiveBlocksPath returns the request for archive.Archive.Answer.
func ArchiveBlocksPath(stream string, before, count uint64) string {
	return fmt.Sprintf("%s?stream=%s&before=%d&count=%d", ArchivePath, stream, before, count)
}
