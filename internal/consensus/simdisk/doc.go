// Package simdisk is a simulated disk for package journal. It can lose, tear, misdirect and corrupt
// writes, return errors, stall, run full and lose power. The same seed and the same calls give the
// same faults.
//
//	d := simdisk.New(seed)
//	j, err := journal.Open("replica", journal.Options{Disk: d, Manual: true})
//	...
//	d.PowerCut() // in place of j.Close
//	j, err = journal.Open("replica", journal.Options{Disk: d, Manual: true})
//
// # How it imitates a real disk
//
//   - A write stays in the page cache until Sync. A power cut loses a random part of the unsynced
//     data, in sectors of 512 bytes.
//   - Creating, renaming and removing files becomes durable with SyncDir. A power cut undoes a
//     random number of the latest such operations since then.
//   - When a process ends (Kill), the page cache and the memory of Disk.Memory stay. A power cut
//     clears both.
//   - After a failed Sync, the page cache still has the data, but a part of it is not on the disk.
//     The next Sync succeeds without writing that part.
//   - The faults in Faults are silent, so Sync succeeds. They become visible when a file is read
//     after DropCache or a power cut.
//
// To simulate a stall, set Disk.Before to a function that waits.
package simdisk
