// Package optional names the optional methods that a library finds by a type assertion, and that
// are no part of its exported API. If such a method is renamed, its feature is silently off. So
// each type that offers one says so in a line like this, which the compiler checks:
//
//	var _ optional.Owners = (*Directory)(nil)
package optional

import "time"

// Owners is a directory of FIX sessions that keeps a former owner's trades from the next owner.
type Owners interface {
	// OwnerReplaced reports whether the name of the session's participant has since been given to
	// a different owner.
	OwnerReplaced(session uint16) bool
}

// Reductions is a directory of sessions that knows the market's rule for reductions.
type Reductions interface {
	// ReducesOverRate reports whether a session may reduce an order above its rate limit.
	ReducesOverRate() bool
}

// TradeHistories is a table of histories that knows the history of each trade. After a restore,
// match numbers may be used again, so ExecIDs and TradeReportIDs get a new suffix.
type TradeHistories interface {
	// MatchSuffix returns the suffix that applied when a trade took place.
	MatchSuffix(match uint64) string
}

// Days is a directory of FIX sessions that counts the trading days.
type Days interface {
	// DayNumber returns the value of book.Market.DayNumber.
	DayNumber() uint64
}

// Histories is a directory of OUCH accounts that knows the history of each command.
type Histories interface {
	// ExecIDSuffix is the method of fix.HistoryTable.
	ExecIDSuffix(index uint64) string
}

// Standbys is the directory of one FIX or OUCH connection whose client may have a standby
// connection at another replica (package internal/standby).
type Standbys interface {
	// StandbyTicket returns the ticket for the accepted logon as one word, or "" if there is none.
	StandbyTicket() string
}

// Refusals is the directory of one FIX connection that may tell its client why it has no session.
type Refusals interface {
	// Refusal returns the last message for a Logon whose session the directory has refused, or nil.
	Refusal(logon []byte) []byte
}

// Counted is a connection that counts towards the limits of its port and of its address.
type Counted interface {
	// Uncount ends that, because the connection now counts towards another limit.
	Uncount()
}

// MarketTime is a directory of OUCH accounts that follows the market's time.
type MarketTime interface {
	// Earliest returns a lower bound for the timestamps of future reports.
	Earliest() int64
}

// Resender is a protocol's adapter whose client can ask for earlier messages.
type Resender interface {
	// WantsResend reports whether a resend is waiting or in progress.
	WantsResend() bool
}

// HangUps is a connection without a socket that knows whether its client has left.
type HangUps interface {
	// HungUp reports whether the client has closed its side of the connection.
	HungUp() bool
}

// InputAges is a connection without a socket that knows when its input has arrived.
type InputAges interface {
	// InputAge returns the time since the client's last input arrived.
	InputAge() time.Duration
}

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
