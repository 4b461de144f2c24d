package glimpse

import (
	"bytes"
	"errors"
	"fmt"
	"strconv"
)

// EndOfSnapshot is the type of a snapshot's last message. EndLen is the length of that message: one
// byte for the type, and 20 characters for the feed number.
const (
	EndOfSnapshot = 'G'
	EndLen        = 21
)

// ErrEnd is wrapped by the errors of ParseEnd.
var ErrEnd = errors.New("not an End of Snapshot message")

// AppendEnd appends an End of Snapshot message. next is the first feed number that the client must
// apply after the snapshot.
func AppendEnd(dst []byte, next uint64) []byte {
	text := strconv.AppendUint(make([]byte, 0, EndLen), next, 10)
	dst = append(dst, EndOfSnapshot)
	for range EndLen - 1 - len(text) {
		dst = append(dst, ' ')
	}
	return append(dst, text...)
}

// ParseEnd returns the feed number in an End of Snapshot message. It also accepts leading zeros,
// and padding with spaces or NUL bytes on either side.
func ParseEnd(message []byte) (next uint64, err error) {
	if len(message) != EndLen || message[0] != EndOfSnapshot {
		return 0, fmt.Errorf("%w: %d bytes", ErrEnd, len(message))
	}
	next, err = strconv.ParseUint(string(bytes.Trim(message[1:], " \x00")), 10, 64)
	if err != nil || next == 0 {
		return 0, fmt.Errorf("%w: number %q", ErrEnd, message[1:])
	}
	return next, nil
}
