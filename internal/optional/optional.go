// Package optional names the optional methods that a library finds by a type assertion, and that
// are no part of its exported API. If such a method is renamed, its feature is silently off. So
// each type that offers one says so in a line like this, which the compiler checks:
//
//	var _ optional.Pauser = (*state)(nil)
package optional

// Pauser is a state that leaves time for other work while it is saved.
type Pauser interface {
	// Pause is called between the pieces in which the journal reads the saved state back.
	Pause()
}

// Hurrier is a second state that leaves time for other work while it is built from the journal.
type Hurrier interface {
	// HurryWhen is called before the work begins. The state makes no pauses while the function
	// returns true.
	HurryWhen(overtaken func() bool)
}

// Archiver is an application whose snapshots omit data that each replica keeps in its own files.
type Archiver interface {
	// FlushArchive returns nil when those files are safe from a power cut, with the data of all
	// released entries. It runs outside the loop. It calls pause between the steps of its work, and
	// fails if pause returns false.
	FlushArchive(pause func() (goOn bool)) error
}

// Lagger is an application that lets a follower without clients copy its live state for a snapshot.
type Lagger interface {
	// MayLag reports whether this replica may apply no entries for a moment. It runs outside the
	// loop, before the copy and every millisecond during it.
	MayLag() bool
}

// Sized is a reader of a snapshot that knows its size.
type Sized interface {
	// Len returns the number of unread bytes.
	Len() int
}

// Fenced is a transport that can describe how it revokes a write permission.
type Fenced interface {
	// Fencing returns a few words for logs and the status.
	Fencing() string
}

// Card is a transport with an RDMA card. ID is rdmaio.NodeID, which the protocols must not import.
type Card[ID any] interface {
	Fenced
	// Device describes the device, port and GID.
	Device() string
	// Problem returns what is wrong with the connection to a peer, or with the own card.
	Problem(ID) error
	// FlagsProblem returns why the card cannot be trusted to revoke a permission by its flags.
	FlagsProblem() error
}
