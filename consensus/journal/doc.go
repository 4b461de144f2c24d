// Package journal keeps committed log entries and snapshots of an application's state on disk. It
// knows nothing of the application: payloads and states are bytes.
//
//	j, err := journal.Open(dir, journal.Options{})
//	ok := j.Append(record)                           // never waits; false if the disk lags
//	stored := j.Stored()                             // everything up to this index is synced
//	err = j.SaveSnapshot(at, epoch, version, state)  // on another goroutine than Append
//	err = j.Prune(2, needed)                         // removes old segments and snapshots
//	r, err := j.Read(after)                          // reads records in order, on any goroutine
//
// A record is one committed entry. Append copies it into the ring, a buffer in shared memory. The
// writer, a goroutine of the journal, takes a group of records from the ring, writes them to the
// newest segment file, and syncs that file. The records are then stored. When the journal is idle,
// the writer adds a mark. A mark is a record without an entry, and proves that all earlier records
// are synced.
//
// # What it promises
//
//   - An appended record survives the end of the process, even by kill -9, unless the host has no
//     shared memory (Volatile). A stored record survives a power cut.
//   - After a disk error the journal stops permanently (Err), because the disk's content is
//     unknown.
//   - A record that was being written when the power failed is cut off. All other missing or
//     changed data is reported as Damage, with its records, file and offset. Repair replaces it
//     with the records of another replica.
//   - Check notices a file that was deleted, truncated or replaced while the journal is open.
//   - SetAside keeps a copy of the data that Truncate and Begin are about to drop.
//
// # Files on disk
//
// Each format has a version number. A build reads the formats of all earlier builds, and
// consensus/replica/testdata has stored directories to check that. Each layout is described in the
// source file that writes it.
//
//	0000000001.segment             two copies of a header, then records   segment.go, record.go
//	00000000000000001000.snapshot  the state after entry 1000             snapshot.go
//	set-aside/*/                   copies of the journal before a cut     aside.go
//	unfinished                     marks an incomplete copy of a journal  fill.go
//	*.new                          files that are not complete yet
//	/dev/shm/exchange-journal-*    records that are not synced yet        ring.go
//
// Other packages keep files in the same directory:
//
//	epoch              what a replica has promised          consensus/replica/epoch_file.go
//	poison, replaying  entries at which a replica has died  consensus/replica/poison_deaths.go
//	records/           entries that outlive the journal     consensus/replica/journal_keeper.go
//
// A record has a checksum of its header, and a chain: a running checksum over all payloads so far.
// So a reader notices a record that is lost, changed or in the wrong place.
package journal
