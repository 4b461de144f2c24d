package moldudp64

import (
	"encoding/binary"
	"errors"
	"fmt"

	"exchange/marketdata/feed"
)

// checkPackets validates the settings that publishers and request servers have in common.
func checkPackets(session Session, maxPacket int) error {
	switch {
	case session.Blank():
		return errors.New("moldudp64: no session name")
	case maxPacket < HeaderLen+BlockLen || maxPacket > LargestPacket:
		return fmt.Errorf("moldudp64: packets of %d bytes; choose %d to %d", maxPacket, HeaderLen+BlockLen, LargestPacket)
	}
	return nil
}

// fill appends one packet with the reader's next messages to dst. The parameter limit is the
// maximum number of messages, and maxBytes is the maximum size of the packet. The first message is
// included even if it exceeds that size.
//
// If the returned count is 0, there was no message, and the caller must discard the packet. The
// error comes from the reader, and may accompany a valid packet.
func fill(dst []byte, session Session, reader *feed.Reader, maxBytes int, limit uint16) (packet []byte, count uint16,
	err error) {
	start := len(dst)
	dst = AppendHeader(dst, session, reader.Number(), 0)
	for count < min(limit, MaxCount) {
		before := *reader
		var message []byte
		if message, err = reader.Next(); err != nil {
			break
		}
		if count > 0 && len(dst)-start+BlockLen+len(message) > maxBytes {
			*reader = before
			break
		}
		dst = AppendMessage(dst, message)
		count++
	}
	binary.BigEndian.PutUint16(dst[start+18:], count) // the header's message count
	return dst, count, err
}
