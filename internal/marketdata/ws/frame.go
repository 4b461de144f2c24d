package ws

import "encoding/binary"

const (
	// These are the first bytes of unfragmented frames: the FIN bit and the opcode.
	textFrame, closeFrame, pingFrame, pongFrame = 0x81, 0x88, 0x89, 0x8a
	// frameHeader is the space reserved for a frame's header before the payload's length is known.
	// It is the header size for payloads of 126 to 65,535 bytes, which are the most common.
	frameHeader = 4
	// maxControl is the maximum payload of a control frame, in bytes.
	maxControl = 125
)

// These are the close codes of RFC 6455 that the server sends.
const (
	CloseNormal    = 1000
	CloseGoingAway = 1001
	CloseInvalid   = 1003
	ClosePolicy    = 1008
	CloseTooBig    = 1009
	CloseInternal  = 1011
)

// openFrame begins a text frame, and returns its offset in dst. The caller appends the payload, and
// then calls closeText.
func openFrame(dst []byte) (out []byte, start int) {
	return append(dst, textFrame, 126, 0, 0), len(dst)
}

// closeText writes the length into the header of the frame at offset start. RFC 6455 requires the
// shortest encoding of the length, so the payload may have to be moved.
func closeText(dst []byte, start int) []byte {
	n := len(dst) - start - frameHeader
	switch {
	case n < 126:
		dst[start+1] = byte(n)
		copy(dst[start+2:], dst[start+frameHeader:])
		return dst[:len(dst)-2]
	case n < 1<<16:
		binary.BigEndian.PutUint16(dst[start+2:], uint16(n))
		return dst
	}
	dst = append(dst, 0, 0, 0, 0, 0, 0)
	copy(dst[start+10:], dst[start+frameHeader:len(dst)-6])
	dst[start+1] = 127
	binary.BigEndian.PutUint64(dst[start+2:], uint64(n))
	return dst
}

// AppendText appends a text frame with the content.
func AppendText(dst, content []byte) []byte {
	dst, start := openFrame(dst)
	return closeText(append(dst, content...), start)
}

// AppendClose appends a close frame. It truncates a reason that does not fit.
func AppendClose(dst []byte, code uint16, reason string) []byte {
	reason = reason[:min(len(reason), maxControl-2)]
	dst = append(dst, closeFrame, byte(2+len(reason)))
	return append(binary.BigEndian.AppendUint16(dst, code), reason...)
}

// AppendPing appends a ping without content.
func AppendPing(dst []byte) []byte { return append(dst, pingFrame, 0) }

// AppendPong appends the answer to a ping. It repeats up to 125 bytes of the ping's content.
func AppendPong(dst []byte, content string) []byte {
	content = content[:min(len(content), maxControl)]
	return append(append(dst, pongFrame, byte(len(content))), content...)
}
