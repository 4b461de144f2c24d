// Package archive keeps numbered messages on disk after memory has dropped them: the feed, the
// reports of each session, and the optional fields of orders. It knows nothing of their content.
// The replica's loop never calls it.
//
// A stream is one sequence of numbered messages, and is stored in blocks of BlockMessages. A mark
// is a fingerprint of a message. Each block has the mark of the message before it, and the mark of
// its own last message. Readers get a block only if these marks link it to the messages that are in
// memory now. Outdated blocks do not link, so nothing has to be cleaned up after a restart, a reset
// of sequence numbers, a new day or a restore.
//
//	archive.go  saves all streams
//	sync.go     makes the streams safe from a power cut before a snapshot relies on them
//	room.go     limits the space that the streams take
//	stream.go   links a stream's blocks, and reads them
//	peers.go    fetches missing or damaged blocks from another replica
//	parts.go    removes the expired streams of orders' optional fields
//	check.go    verifies that a directory has all messages that a state relies on
//	files.go    defines the format on disk
package archive
