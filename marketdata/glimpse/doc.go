// Package glimpse sends late subscribers a snapshot of the order books over SoupBinTCP, with the
// number of the feed message to continue from.
//
//	snapshot_builder.go    Keeper: follows the feed store in its own goroutine and keeps the books up to date
//	seed.go                where the books come from when the store has dropped the feed's first messages
//	short_lived_orders.go  orders that come and go while the books are behind, and are left out
//	snapshot.go            Image: the books at one message number, as packets; made once for all who ask at that time
//	server.go              Server: the port
//	end.go                 the message that ends a snapshot
//
// A login begins a private stream from number 1: the system event, every instrument's directory
// entry and trading state with the collar and imbalance of its call, every order as an Add Order
// message in the order of priority, and last End of Snapshot with the number of the first feed
// message to apply after it. Then the session ends. A client that subscribed to the feed before
// drops the messages below that number.
//
// The matching engine takes no part: the books are built from the messages that it published.
package glimpse
