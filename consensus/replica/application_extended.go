package replica

import "io"

// An application with a large state, such as the exchange, can spare its clients the pauses of
// snapshots and state transfers. It then implements all three interfaces of this file. The replica
// finds them by type assertions, so let the compiler check the methods:
//
//	var _ replica.ExtendedApplication = (*myApplication)(nil)

// ExtendedApplication is an Application whose State is an ExtendedState, and whose Staged is an
// ExtendedStaged. MayLag and FlushArchive run outside the loop.
type ExtendedApplication interface {
	Application
	// ClusterVersion returns the version of the rules under which the next entry will be applied.
	// The journal records it with each entry, so that a replay gives the same result.
	ClusterVersion() uint32
	// Skip is called instead of Apply for an entry that has a change of members or the cluster's
	// secret number, so that the application can count all entries.
	Skip()
	// HasClients reports whether a client would have to wait during a State.Copy. A replica with
	// clients may refuse the first request for its state, in the hope that another replica sends
	// one. A follower without clients may sleep longer between two polls.
	HasClients() bool
	// MayLag reports whether a follower without clients may apply no entries for a moment, to copy
	// its live state for a snapshot. It is called before the copy, and every millisecond during it.
	// It is also called a few times a second: such a follower may release its output 2 ms late.
	MayLag() bool
	// FlushArchive returns nil when the files whose data a snapshot omits are safe from a power
	// cut, with the data of all released entries. It calls pause between the steps of its work, and
	// fails if pause returns false.
	FlushArchive(pause func() (goOn bool)) error
	// Piece returns the next part of the application's append-only stores that another replica
	// lacks, of limited size. The argument is the result of that replica's Staged.Has.
	Piece(has string) (io.WriterTo, error)
}

// ExtendedState is a State whose copy can be cancelled, or be made from the journal.
type ExtendedState interface {
	State
	// CopyUnless may be called instead of Copy on a follower, so that the follower can lead at once
	// if it is elected. It must call stop often. If stop returns true, CopyUnless gives up and
	// returns false.
	CopyUnless(stop func() bool) (copied bool)
	// Rebuild may be called on the loop, instead of Copy. The loop continues to apply entries as
	// soon as it returns (state_rebuild.go).
	Rebuild() Rebuilt
	// Trim omits from a snapshot the data that the application already has on disk. It is called
	// between the copy and WriteTo.
	Trim()
}

// ExtendedStaged is a Staged whose state consists mostly of append-only stores, and may refer to
// files of the application.
type ExtendedStaged interface {
	Staged
	Amender
	// Skip is like ExtendedApplication.Skip.
	Skip()
	// LoadPiece reads a result of ExtendedApplication.Piece, and returns true if there may be
	// another piece. The replica fetches the pieces while the sending replica keeps running. It
	// then fetches a State, which must contain whatever was added to the stores meanwhile.
	LoadPiece(piece io.Reader) (more bool, err error)
	// Replay is called instead of Apply while the journal is replayed up to its end, and can skip
	// some work for entries that are far from that end. The parameter following is a lower bound
	// for the bytes of all later payloads in the journal.
	Replay(payload []byte, following uint64) error
	// Complete fetches the missing files. It is called before Install, and may be called again
	// after further payloads. If it fails, the state is not installed.
	Complete() error
	// Discard is called if the state will not be installed, so that the next Staged can reuse its
	// memory.
	Discard()
}

func discard(s Staged) {
	if extended, is := s.(ExtendedStaged); is {
		extended.Discard()
	}
}

func complete(s Staged) error {
	if extended, is := s.(ExtendedStaged); is {
		return extended.Complete()
	}
	return nil
}

// version returns the application's cluster version, or 0 if it has none.
func (s *storage) version() uint32 {
	if s.r.extended == nil {
		return 0
	}
	return s.r.extended.ClusterVersion()
}
