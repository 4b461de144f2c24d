// Package book is the exchange's state machine: instruments, sessions and their numbers, and one
// limit order book for each instrument. The same commands in the same order give the same events,
// the same numbers and the same hash, on every replica and for ever.
//
// It imports nothing of the project, starts no goroutine, reads no clock and logs nothing.
// Market.Apply takes a decided Command and appends the Events that follow to the caller's slice.
// docs/book.md has the rules.
//
// The state has four parts in packages of their own, each with its snapshot section and its hash:
//
//	internal/refdata   instruments and participants
//	internal/session   sessions, their sequence numbers, channels and drop copies
//	internal/clientid  the client ids of the day, and what became of their orders
//	internal/levels    open orders, price levels and ladders
//
// This package has the rules. A command passes market.go (Apply), session.go or ouch_session.go
// (sequence numbers), and then the file of its kind:
//
//	listing.go, newday.go, halt.go   the first listings; the day; halts
//	reference.go                     changes of reference data, with instruments.go and participants.go
//	revision.go                      a new tick or lot
//	reset.go, undelivered.go         a reset of sequence numbers, and the reports that outlive it
//	funds.go, transfer.go            cover, holds and balances; deposits and withdrawals
//	record.go                        typed records, such as a listing
//	match.go, conditions.go          how an order enters: checks, trades, rest or end
//	work.go, backlog.go              the budget of a command; matching that goes on in later ones
//	displayed.go                     what answers may reveal of the book
//	event_parts.go                   old commands with millions of events
//	change.go, replace.go            cancel and reduce; replace
//	status.go, outcome.go            answers about orders, open or over
//	describe.go, details.go          what owners say of orders besides their terms
//	masscancel.go, operate.go        many orders end, in batches (cancel_batches.go)
//	web.go, blotter.go               orders over HTTP, and their lists
//	actions.go                       the record of what operators did
//	id_seal.go, id_recall.go         older ids leave the memory, and come back for one request
//	capacity.go, rules_version.go    the sizes of all tables; the version of the rules
//	codec.go, added_fields.go        commands and events as bytes
//	snapshot.go, stream_hash.go      the whole state as bytes; the hashes
//
// All matching rules are in Go, once. Assembly only computes the stream hash and prefetches.
//
// # Hashes
//
// StreamHash rolls over every command and event: equal at an equal Index means equal history. Hash
// is over the whole state, which a restored market shares with the one it was taken from. BookHash
// leaves out sessions, ids and times: equal for the same orders entered another way.
package book
