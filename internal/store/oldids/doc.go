// Package oldids keeps the client ids that the market has forgotten (book/session_id_seal.go), so
// that memory and snapshots do not grow with the day. Each sealed table becomes a file on every
// replica. Only a filter of three bytes for each family of ids stays in memory.
//
// The leader asks the filters about each id before it proposes the request. If one may have it, the
// session's commands wait while another goroutine reads the files. Other sessions go on.
//
//	queue.go   the leader's part: commands that wait for the disk
//	view.go    the tables that a state has forgotten, and how an id is found there
//	store.go   writes the files, and removes those of earlier days
//	peers.go   files that are missing or damaged come from another replica
//	file.go    the format on disk
//	folder.go  the directory that has the files
//	filter.go  which families a file may have
package oldids
