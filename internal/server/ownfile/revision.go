package ownfile

import (
	"sync/atomic"

	"exchange/book"
	"exchange/internal/reference"
)

// fileRevision counts the changes of reference data that matter to the replica's own file. A
// comparison with the file reads all reference data, so signing up a customer must not cause one.
type fileRevision struct {
	// The field ignored counts the changes of API keys, and of participants that the file does not
	// have. Only the loop uses it.
	ignored   uint64
	published atomic.Uint64
}

// NoteChange is called with each event of a change of reference data.
func (f *File) NoteChange(e *book.Event) {
	if e.Kind != book.ReferenceChanged {
		return
	}
	participant := reference.Key{Kind: reference.Participant, Name: e.ClientID.Text()}
	if e.Code == book.OfAPIKey || e.Code == book.OfParticipant && f.file.Load().Data.Entry(participant) == nil {
		f.revision.ignored++
	}
}

// PublishRevision passes the count to watch. The market's revision also rises with the number of
// participants and sessions, which only older cluster versions need: they count no changes.
func (f *File) PublishRevision(m *book.Market) {
	revision := m.ReferenceRevision() - f.revision.ignored
	if m.ClusterVersion() >= book.ReferenceVersion {
		// The high bit keeps the subtraction from repeating a count of an older cluster version.
		revision = 1<<63 + revision - uint64(m.NumParticipants()+m.NumSessions())
	}
	f.revision.published.Store(revision)
}
