// Package feed stores the messages of the market data feed by number. The replica's loop writes
// them; every line and connection that publishes the feed reads them.
//
// The state machine numbers the messages: a number has the same bytes on every replica, which
// HashAt verifies. Numbers begin at 1 and have no gap.
//
//	store.go     Store: chunks of bytes and their index; one writer calls Append and Publish
//	reader.go    Reader: a cursor; a slow reader keeps one chunk in memory
//	archive.go   Archive: where readers find what memory has dropped
//	follower.go  Follower: wakes a reader that has reached the end
//	days.go      the dates, which the messages do not contain
//	hash.go      the rolling hash over the stream
//	transfer.go  the content as bytes, for a replica that returns without its memory
//
// The writer takes no lock and never waits. Published data never changes, so readers need no lock
// either: they read counters that only rise, and the chunks below them.
package feed
