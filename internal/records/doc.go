// Package records keeps the history of orders and trades for days, and reads it. The records are
// the journal's entries, with a snapshot of the market from which each day can be replayed. There
// is no second store of events (docs/decisions/0026-records-are-the-journal.md).
//
//	r, err := records.Open([]string{journalDir}, records.Options{})
//	result, err := r.Replay(ctx, records.Span{Session: "DAY0000007"}, records.Visitor{Step: print})
//	for _, gap := range result.Missing { ... }
//
// A process on another host follows a running replica with a Follower (follower.go), which reads
// what the replica's Sender writes (sender.go). The replica follows itself with a Tail.
//
// A replica finds its gaps with Keeper.Scrub, and fills them from other replicas with Keeper.Fill.
//
// # Terms
//
//	day     the entries of one session of the feed
//	base    a snapshot of the market, from which entries can be replayed
//	part    a base and the entries behind it, without a gap, in a folder of their own
//	place   a directory to read: a replica's, a backup, or any folder with days or parts
//	archive a directory to which an operator has moved days; they stay part of the records
//	gap     entries that should be there, and are missing or damaged
//
// # Files
//
//	JOURNAL/records/2027-01-31-DAY0000007/    a day; it needs no file outside of its folder
//	    00000000000000001000/                 a part, whose base is the market behind entry 1000
//	        note                              what the part has                       part.go
//	        market                            the base: book.Market.AppendSnapshot
//	        1001-52000.segment                entries, as a segment of the journal
//	JOURNAL/records/gone                      the parts that were removed or moved    gone.go
//	JOURNAL/records/scope                     what the records should have
//	*.new, *.old                              is being written, or removed; readers pass over it
//
// A day has several parts only after a gap, or if it is large. Its first base is the journal's last
// snapshot of the day before, so a part may begin with some entries of that day.
package records
