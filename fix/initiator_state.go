package fix

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
)

// The format of an Initiator's saved state. All numbers are little endian.
//
//  1. The header: the magic value, nextIn, nextOut and the number of messages, with 8 bytes each.
//  2. For each stored message: its sequence number (8 bytes), time (8), MsgType (2), body length
//     (4) and body.
//  3. A CRC-32 (Castagnoli) of all the bytes before it.
const (
	stateMagic      = uint64(0x31305354_43584946) // "FIXCTS01"
	stateHeaderLen  = 8 * 4
	stateMessageLen = 8 + 8 + 2 + 4
	// stateResetting is a bit in the saved nextIn. It is set if a reset of the sequence numbers was
	// still unanswered.
	stateResetting = uint64(1) << 63
)

var (
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
	// ErrState means that a saved state is damaged or has an unknown format.
	ErrState = errors.New("fix: saved session state is damaged or of another version")
)

// AppendState appends the state that is needed to continue the session after a restart of the
// program: both sequence numbers, and the messages that are kept for resends.
func (i *Initiator) AppendState(dst []byte) []byte {
	start := len(dst)
	le := binary.LittleEndian
	dst = le.AppendUint64(dst, stateMagic)
	nextIn := i.nextIn
	if i.resetting {
		nextIn |= stateResetting
	}
	dst = le.AppendUint64(dst, nextIn)
	dst = le.AppendUint64(dst, i.nextOut)
	dst = le.AppendUint64(dst, uint64(i.sent.count))
	for k := 0; k < i.sent.count; k++ {
		r := i.sent.at(k)
		dst = le.AppendUint64(dst, r.seq)
		dst = le.AppendUint64(dst, uint64(r.time))
		dst = append(dst, r.msgType[:]...)
		dst = le.AppendUint32(dst, uint32(r.size))
		dst = append(dst, i.sent.body(r)...)
	}
	return le.AppendUint32(dst, crc32.Checksum(dst[start:], castagnoli))
}

// RestoreState loads a state that AppendState has written. Call it only between connections. If the
// messages exceed this Initiator's SentMessages or SentBytes, the oldest are dropped. An error
// wraps ErrState, and leaves the Initiator unchanged.
func (i *Initiator) RestoreState(src []byte) error {
	le := binary.LittleEndian
	if len(src) < stateHeaderLen+4 || le.Uint64(src) != stateMagic {
		return ErrState
	}
	body, sum := src[:len(src)-4], le.Uint32(src[len(src)-4:])
	if crc32.Checksum(body, castagnoli) != sum {
		return ErrState
	}
	nextIn, nextOut, count := le.Uint64(body[8:]), le.Uint64(body[16:]), le.Uint64(body[24:])
	resetting := nextIn&stateResetting != 0
	nextIn &^= stateResetting
	if nextIn == 0 || nextOut == 0 {
		return ErrState
	}
	sent := newSentStore(len(i.sent.records), len(i.sent.bytes))
	rest, last := body[stateHeaderLen:], uint64(0)
	for ; count > 0; count-- {
		if len(rest) < stateMessageLen {
			return fmt.Errorf("%w: message %d is cut short", ErrState, last+1)
		}
		seq, time, size := le.Uint64(rest), int64(le.Uint64(rest[8:])), int(le.Uint32(rest[18:]))
		msgType := string(trimNULs(rest[16:18]))
		rest = rest[stateMessageLen:]
		if seq <= last || seq >= nextOut || size > len(rest) {
			return fmt.Errorf("%w: message %d", ErrState, seq)
		}
		sent.add(seq, time, msgType, rest[:size], false) // It may have been transmitted since it was saved.
		last, rest = seq, rest[size:]
	}
	if len(rest) != 0 {
		return ErrState
	}
	i.nextIn, i.nextOut, i.sent, i.resetting = nextIn, nextOut, sent, resetting
	i.renumbers = false
	return nil
}
