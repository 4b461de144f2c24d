package state

import (
	"encoding/binary"

	"exchange/internal/store/archive"
	"exchange/marketdata/feed"
)

// SnapshotMessages is the number of recent feed messages that a snapshot keeps even if they are
// archived. They spare a restarted replica the disk when clients ask for recent messages.
const SnapshotMessages = 1 << 20

// ArchivedFeed connects the store of one feed session to the archive. The archive uses it to save
// messages, and the store uses it to read old messages back. In a block of the archive, each
// message is preceded by its length as a big-endian u16.
type ArchivedFeed struct {
	Store   *feed.Store
	Archive *archive.Archive
}

func (ArchivedFeed) Name() string { return archive.FeedName }

// Saved does nothing, because the feed store keeps messages for many seconds whether or not they
// are archived.
func (ArchivedFeed) Saved(uint64)                 {}
func (f ArchivedFeed) Kept() (first, next uint64) { return f.Store.First(), f.Store.Next() }

func (f ArchivedFeed) Mark(number uint64) (uint64, bool) {
	hash, err := f.Store.HashAt(number)
	return hash, err == nil
}

func (f ArchivedFeed) AppendBlock(dst []byte, first uint64) ([]byte, bool) {
	reader := f.Store.NewReader(first)
	for range archive.BlockMessages {
		message, err := reader.Next()
		if err != nil {
			return dst, false
		}
		dst = append(binary.BigEndian.AppendUint16(dst, uint16(len(message))), message...)
	}
	return dst, true
}

func (f ArchivedFeed) First() uint64 { return f.Archive.First(f) }

func (f ArchivedFeed) Read(number uint64) (messages [][]byte, first uint64) {
	block, first := f.Archive.Read(f, number)
	messages = make([][]byte, 0, archive.BlockMessages)
	for len(block) >= 2 {
		end := 2 + int(binary.BigEndian.Uint16(block))
		if end > len(block) {
			break
		}
		messages, block = append(messages, block[2:end:end]), block[end:]
	}
	return messages, first
}
