// Package archive keeps numbered messages on disk after memory has dropped them: the feed, the
// reports of each session, and the optional fields of orders. It knows nothing of their content.
// The replica's loop never calls it.
//
// A stream's messages are stored in blocks of BlockMessages. Each block has two marks: that of the
// message before it, and that of its own last message. A block is given to readers only if the
// marks link it to what is in memory now. So nothing has to be cleaned up after a restart, a reset
// of sequence numbers, a new day or a restored backup: blocks of another history do not link.
//
//	archive.go  Archive: saves all streams, and bounds the space that they take
//	stream.go   which blocks of a stream are linked; readers
//	peers.go    blocks that are missing or damaged come from another replica
//	parts.go    short streams that expire
//	check.go    whether a directory has all that a state relies on
//	files.go    the format on disk
package archive
