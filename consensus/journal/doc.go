// Package journal keeps decided entries and snapshots of an application's state on disk. It knows
// nothing of the application: payloads and states are bytes.
//
//	j, err := journal.Open(dir, journal.Options{})
//	ok := j.Append(record)                              // never waits; false: the disk is behind
//	stored := j.Stored()                                // everything up to this index is synced
//	err = j.SaveSnapshot(at, epoch, version, state)     // beside the writer
//	err = j.Prune(2, needed)                            // removes what nobody needs
//	r, err := j.Read(after)                             // records in order, by any goroutine
//
// # What it promises
//
//   - What was appended outlasts the end of the process, also by kill -9. What is stored outlasts a
//     power cut.
//   - After an error of the disk the journal stops for good (Err): nobody knows what the disk has.
//   - A record that was being written when the power failed is cut off. Everything else that is
//     missing or changed is reported as Damage, with its records, file and place. Repair replaces
//     it by the records of another replica.
//   - SetAside keeps what Truncate and Begin are about to drop.
//
// # Files on disk
//
// Formats have a number. A build reads those of all earlier builds; consensus/replica/testdata has
// stored directories. The layouts stand in the files that write them.
//
//	0000000001.segment             records, after two copies of a header   segment.go, record.go
//	00000000000000001000.snapshot  the state after entry 1000              snapshot.go
//	set-aside/*/                   journals as they were before a cut      aside.go
//	unfinished                     only a part of a journal was copied     fill.go
//	*.new                          is not complete yet; Open removes it
//	/dev/shm/exchange-journal-*    records that are not synced yet         ring.go
//
// Other packages keep files in the same directory:
//
//	epoch              what a replica has promised          consensus/replica/epoch_file.go
//	poison, replaying  entries at which a replica has died  consensus/replica/poison_deaths.go
//	records/           entries that outlive the journal     consensus/replica/journal_keeper.go
//
// A record has the checksum of its header, and a chain over all payloads so far. So a record that
// is lost, changed or in the wrong place does not follow the one before it.
//
// # Other source files
//
//	opening    journal.go (Journal, Options), open.go, files.go (which segments count), label.go
//	writing    writer.go, roll.go (the next segment), sleep_*.go (the writer's thread waits),
//	           appender.go, execution.go (how far the process has executed its entries)
//	reading    reader.go, cursor.go, offsets.go, view.go (without opening the journal),
//	           single_segment.go (a segment outside its journal)
//	damage     damage.go, scan.go (finds it), repair.go, salvage.go (reads past it)
//	removing   cut.go (Truncate, Begin, Prune), remove.go, sweep.go (rings of removed directories)
//	the disk   disk.go (Disk), disk_*.go (the operating system's), small_file.go
package journal
