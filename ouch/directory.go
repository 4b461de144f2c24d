package ouch

import (
	"exchange/book"
	"exchange/ouch/soupbin"
)

// Directory is the view of the exchange that an Acceptor needs. The server gives it; its methods
// are called by many acceptors at once, must not block, and what they return stays true while the
// acceptor lives.
type Directory interface {
	// Account finds the account that a login names, and checks its password.
	Account(login *soupbin.Login) (Account, bool)
	// Claim binds the account's session to the connection that asks. Another connection that has it
	// is cut: a client that comes again has lost it.
	Claim(session uint16)
	// Stream tells of the session's numbered messages: the lowest number kept, and the number of
	// the next one.
	Stream(session uint16) (first, next uint64)
	InstrumentTable
}

// StreamNames is what a Directory has besides if a new day can end an account's stream. The name
// of the next stream must be known here before any later event is delivered.
type StreamNames interface {
	// StreamName is the present Account.Stream of a session.
	StreamName(session uint16) soupbin.Session
}

// Lagging is what a Directory has besides if a client may have read more at another replica than
// this one has yet. The acceptor asks it before it refuses a session or a sequence number.
type Lagging interface {
	// CaughtUp tells whether the directory has everything that was decided before the first call.
	// Until it does, each Tick calls it again.
	CaughtUp() bool
}

// Account is one account's settings.
type Account struct {
	// Session is its number in the book.
	Session uint16
	// Stream names its stream of numbered messages: the same on every replica.
	Stream soupbin.Session
	// Firm is that of orders which name none; blank: none.
	Firm Firm
	// Firms are others that orders may name; nil: any.
	Firms []Firm
	// MaxRate is how many orders and replacements a second are taken, in bursts of as many; 0: any
	// number.
	MaxRate int
	// SelfTrade says what happens when an order meets another of the same group of participants.
	SelfTrade book.SelfTrade
	// Earliest is a time before which nothing is decided any more: the clock of an earlier leader
	// may have been ahead of ours. The life of an order that is to end after so many seconds is
	// counted from there. ns since the Unix epoch; 0: none.
	Earliest int64
	// Gateway is the id by which the book knows this acceptor's replica (book.Command.LogonAt).
	Gateway int
}
