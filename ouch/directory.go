package ouch

import (
	"exchange/book"
	"exchange/ouch/soupbin"
)

// Directory gives an Acceptor the exchange's accounts and instruments. The server implements it.
// Many acceptors call its methods concurrently. While a login is being checked, Account may wait
// for a password hash and Stream may wait for the archive. Otherwise the methods must not block. An
// acceptor keeps the values that it gets, so they must not change afterwards.
type Directory interface {
	// Account returns the account that a login names. It returns false if the account is unknown or
	// the password is wrong.
	Account(login *soupbin.Login) (Account, bool)
	// Claim binds the account's session to the calling connection. It closes any other connection
	// of that session, because a client that logs in again has lost its old connection.
	Claim(session uint16)
	// Stream returns the range of the session's stored messages: the lowest sequence number that is
	// still kept, and the sequence number of the next new message.
	Stream(session uint16) (first, next uint64)
	InstrumentTable
}

// StreamNames is an optional interface of a Directory. It is needed if a new day can end an
// account's stream of messages, and begin one with a new SoupBinTCP session id. StreamName must
// return the new id before any later event is passed to Acceptor.Deliver.
type StreamNames interface {
	// StreamName returns the current value of Account.Stream for a session.
	StreamName(session uint16) soupbin.Session
}

// Lagging is an optional interface of a Directory. It is needed if a client may have read messages
// at another replica that this replica does not have yet. The acceptor waits for CaughtUp before it
// rejects a login's session id or sequence number.
type Lagging interface {
	// CaughtUp reports whether the directory has everything that was committed before the first
	// call of CaughtUp. Each Acceptor.Tick calls it again until it returns true.
	CaughtUp() bool
}

// Account holds the settings of one OUCH account.
type Account struct {
	// Session is the book's number for the account's session.
	Session uint16
	// Stream is the SoupBinTCP session id of the account's messages. It is the same on every
	// replica.
	Stream soupbin.Session
	// Firm is the default firm for orders that name none. It is blank if there is no default.
	Firm Firm
	// Firms lists the other firms that orders may name. If it is nil, any firm is allowed.
	Firms []Firm
	// MaxRate is the number of requests that the account may send in a second, and also the largest
	// burst. Orders and replacements above this rate are rejected. 0 means no limit.
	MaxRate int
	// SelfTrade says what happens when an incoming order would trade with an order of the same
	// group of participants.
	SelfTrade book.SelfTrade
	// Earliest is a lower bound for the timestamps of new commands, in nanoseconds since the Unix
	// epoch, or 0 for no bound. It can be in the future if an earlier leader's clock was ahead of
	// this replica's clock. An order's lifetime (ExpireTime) then counts from Earliest. If the
	// Directory has a method Earliest() int64, the acceptor asks it for each such order instead.
	Earliest int64
	// Gateway is the id of this acceptor's replica in the book. See book.Command.LogonAt.
	Gateway int
}
