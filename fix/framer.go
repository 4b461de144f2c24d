package fix

import "bytes"

// The size limits of frames and buffers, in bytes.
const (
	// MaxLogonFrame is the default length limit for a message before the connection has logged on.
	MaxLogonFrame = 4 << 10
	// MaxFrame is the default, and the highest possible, length limit for a message of a logged-on
	// session.
	MaxFrame = 16 << 10
	// framerBuffer is the size of a session's input buffer. Before the Logon, the buffer has only
	// logonBuffer bytes by default, so that connections which never log on cost little memory. Each
	// buffer must hold the longest frame that is allowed while it is in use.
	framerBuffer = 64 << 10
	logonBuffer  = 2 * MaxLogonFrame
)

type frameStatus uint8

const (
	// frameMore means that the next frame is not yet complete.
	frameMore frameStatus = iota
	// frameReady means that a frame is returned. It ends where BodyLength says, or later.
	// Message.parse checks BodyLength and CheckSum.
	frameReady
	// frameGarbled means that the framer has dropped bytes that are not a valid frame.
	frameGarbled
	// frameOversize means that the next frame, or its BodyLength, is longer than the limit. Unless
	// passOver skips the frame, nothing more can be read from the connection.
	frameOversize
	// frameOverlong means that the framer has skipped a message that was too long. Only the first
	// fields of that message are returned.
	frameOverlong
)

// framer cuts the received bytes into frames. It finds "8=", reads BodyLength, skips that many
// bytes, and then searches for SOH "10=". The frame ends with the next SOH.
//
// The framer does not look for another "8=" inside a frame. So if BodyLength is too small, that
// message is lost. If it is too large, the following message is lost too.
type framer struct {
	buf []byte
	// buf[r:w] has the received bytes that are not yet returned as frames. Invariant: 0 <= r <= w
	// <= len(buf).
	r, w  int
	limit int
	// The field scanned is the offset from r at which the search for the trailer continues, so that
	// the search does not start again when more bytes arrive. It is 0 before the search begins.
	scanned int
	// The field passing describes the overlong message that is being skipped, or is nil.
	passing *passing
}

func newFramer(limit, buffer int) framer {
	return framer{buf: make([]byte, buffer), limit: limit}
}

// enlarge gives the framer a larger buffer and a higher limit. Frames that framer.next returned
// earlier stay valid.
func (f *framer) enlarge(limit, buffer int) {
	larger := make([]byte, buffer)
	f.w = copy(larger, f.buf[f.r:f.w])
	f.r = 0
	f.buf, f.limit = larger, limit
}

// write copies as many bytes into the buffer as fit, and returns their number. Frames that
// framer.next returned earlier become invalid.
func (f *framer) write(b []byte) int {
	if f.r == f.w {
		f.r, f.w = 0, 0
	} else if len(b) > len(f.buf)-f.w && f.r > 0 {
		copy(f.buf, f.buf[f.r:f.w])
		f.w -= f.r
		f.r = 0
	}
	n := copy(f.buf[f.w:], b)
	f.w += n
	return n
}

// room returns how many bytes write can take now.
func (f *framer) room() int { return len(f.buf) - (f.w - f.r) }

// drop discards all buffered bytes.
func (f *framer) drop() { f.r, f.w, f.scanned, f.passing = 0, 0, 0, nil }

// next returns the next frame, which is valid until the next call of write.
func (f *framer) next() ([]byte, frameStatus) {
	if f.passing != nil {
		return f.pass()
	}
	in := f.buf[f.r:f.w]
	if len(in) < 2 {
		if len(in) == 1 && in[0] != '8' {
			f.r++
			return nil, frameGarbled
		}
		return nil, frameMore
	}
	if in[0] != '8' || in[1] != '=' {
		return nil, f.skipJunk(in)
	}
	body, length, status := f.bodyLength(in)
	if status != frameReady {
		return nil, status
	}
	// Start the search at the last byte of the body, which is the SOH before "10=".
	from := max(body+length-1, f.scanned)
	if body+length+len("10=000\x01") > f.limit {
		return nil, frameOversize
	}
	if from >= len(in) {
		return nil, frameMore
	}
	if total := from + 8; total <= min(len(in), f.limit) && string(in[from:from+4]) == "\x0110=" &&
		min(in[from+4], in[from+5], in[from+6]) > soh && in[from+7] == soh { // fast path: the trailer is in its place
		f.scanned, f.r = 0, f.r+total
		return in[:total], frameReady
	}
	at := bytes.Index(in[from:], []byte("\x0110="))
	if at < 0 {
		f.scanned = max(from, len(in)-3)
		if len(in) > f.limit {
			return nil, frameOversize
		}
		return nil, frameMore
	}
	value := from + at + 4
	end := bytes.IndexByte(in[value:], soh)
	if end < 0 {
		f.scanned = from + at
		if len(in) > f.limit {
			return nil, frameOversize
		}
		return nil, frameMore
	}
	total := value + end + 1
	if total > f.limit {
		return nil, frameOversize
	}
	f.scanned = 0
	f.r += total
	return in[:total], frameReady
}

// bodyLength parses the fields 8 and 9 at the start of the input. It returns the offset of the body
// and the value of BodyLength. If the fields are garbled, it drops the bytes that it has read.
func (f *framer) bodyLength(in []byte) (body, length int, status frameStatus) {
	const maxBeginString, maxLengthDigits = 16, 9
	if len(in) >= 16 && in[9] == soh && string(in[:6]) == "8=FIX." && in[10] == '9' && in[11] == '=' && in[15] == soh {
		// fast path: FIX 4, and a length of three digits
		if a, b, c := in[12]-'0', in[13]-'0', in[14]-'0'; max(a, b, c) <= 9 && min(in[6], in[7], in[8]) > soh {
			return 16, 100*int(a) + 10*int(b) + int(c), frameReady
		}
	}
	first := bytes.IndexByte(in[:min(len(in), maxBeginString)], soh)
	if first < 0 {
		if len(in) < maxBeginString {
			return 0, 0, frameMore
		}
		f.r += 2
		return 0, 0, frameGarbled
	}
	i := first + 1
	for _, want := range []byte("9=") {
		if i == len(in) {
			return 0, 0, frameMore
		}
		if in[i] != want {
			f.r += i
			return 0, 0, frameGarbled
		}
		i++
	}
	for digits := 0; ; digits++ {
		if i == len(in) {
			return 0, 0, frameMore
		}
		c := in[i]
		i++
		if c == soh && digits > 0 {
			return i, length, frameReady
		}
		if c < '0' || c > '9' || digits == maxLengthDigits {
			f.r += i - 1
			return 0, 0, frameGarbled
		}
		length = length*10 + int(c-'0')
	}
}

// skipJunk drops the bytes before the next "8=".
func (f *framer) skipJunk(in []byte) frameStatus {
	at := bytes.Index(in, []byte("8="))
	switch {
	case at >= 0:
		f.r += at
	case in[len(in)-1] == '8':
		f.r += len(in) - 1
	default:
		f.r += len(in)
	}
	return frameGarbled
}
