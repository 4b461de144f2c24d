// Package records stores and reads the daily records, which are the history of all orders and
// trades. The records consist of the journal's entries, and of a snapshot of the market from which
// each day can be replayed. There is no second store of events
// (docs/decisions/0026-records-are-the-journal.md).
//
//	r, err := records.Open([]string{journalDir}, records.Options{})
//	result, err := r.Replay(ctx, records.Span{Session: "DAY0000007"}, records.Visitor{Step: print})
//	for _, gap := range result.Missing { ... }
//
// A process on another host follows a running replica with a Follower (follower.go), which reads
// what the replica's Sender writes (sender.go). A replica replays its own records with a Tail.
//
// A replica finds its gaps with Keeper.Scrub, and fills them from other replicas with Keeper.Fill.
//
// # Terms
//
//	A day consists of the log entries of one feed session.
//	A base is a snapshot of the market, from which the later entries can be replayed.
//	A part is a folder with a base and the consecutive entries after it.
//	A manifest is the file that describes a part.
//	A place is a directory to read: a replica's, a backup, or any folder with days or parts.
//	An archive is a directory to which an operator has moved days. They stay in the records.
//	A tombstone records that a part was removed, or was moved to an archive.
//	A scope says which entries a replica should have.
//	A gap is a range of entries that should be there, but are missing or damaged.
//
// # Files
//
//	JOURNAL/records/2027-01-31-DAY0000007/    a day; it needs no file outside of its folder
//	    00000000000000001000/                 a part, whose base is the market after entry 1000
//	        note                              the part's manifest
//	        market                            the base: book.Market.AppendSnapshot
//	        1001-52000.segment                entries, as a segment of the journal
//	JOURNAL/records/gone                      the tombstones
//	JOURNAL/records/scope                     the scope
//	*.new, *.old                              unfinished writes and removals, which readers skip
//
// A day has several parts only after a gap, or if it is large. Its first base is the journal's last
// snapshot of the day before, so a part may begin with some entries of that day.
package records
