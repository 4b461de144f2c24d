// Package oldids stores the client order ids that the market has dropped from memory, so that
// memory and snapshots do not grow during the day. The market seals a full table of ids
// (book/session_id_seal.go), and every replica writes that table to a file. A number, the table's
// mark, identifies the file. Ids that differ only at their end form a family. Only a Bloom filter
// with three bytes per family stays in memory.
//
// Before a request is proposed, its ids are checked against the filters. If a file may contain one
// of them, the session's commands wait while another goroutine reads the file. Other sessions
// continue. For each id that is found, a Recall command brings its record back into the market.
//
//	queue.go   holds the commands that wait for a lookup on disk
//	view.go    finds an id in the tables that a market has sealed
//	store.go   writes the files, and removes those of earlier days
//	peers.go   fetches missing or damaged files from another replica
//	file.go    defines the format on disk
//	folder.go  keeps the files in a directory, or in memory
//	filter.go  implements the Bloom filter
package oldids
