package fix

import (
	"slices"

	"exchange/internal/fixedpoint"
)

// encoder appends one message to the caller's buffer. Call begin, then write the fields, and then
// call finish, which returns the buffer.
type encoder struct {
	buf []byte
	// start is the offset of the message in buf. body is the offset of the first byte that
	// BodyLength counts.
	start, body int
}

// encoderOn returns an encoder that appends to dst.
func encoderOn(dst []byte) encoder { return encoder{buf: dst} }

// begin writes the fields 8, 9 and 35. It reserves three digits for BodyLength. If the length needs
// more or fewer digits, finish moves the body.
func (e *encoder) begin(beginString string, msgType string) {
	b := append(append(append(e.buf, "8="...), beginString...), "\x019=000\x0135="...)
	e.start, e.body = len(e.buf), len(b)-len("35=")
	if len(msgType) == 1 { // fast path, which saves the call of a copy
		e.buf = append(b, msgType[0], soh)
	} else {
		e.buf = append(append(b, msgType...), soh)
	}
}

// tag returns the buffer with "tag=" appended. The caller appends the value and passes the result
// to end, which adds the SOH.
func (e *encoder) tag(tag int) []byte { return append(appendUint(e.buf, uint64(tag)), '=') }
func (e *encoder) end(b []byte)       { e.buf = append(b, soh) }

func (e *encoder) text(tag int, value string)  { e.end(append(e.tag(tag), value...)) }
func (e *encoder) bytes(tag int, value []byte) { e.end(append(e.tag(tag), value...)) }
func (e *encoder) char(tag int, c byte)        { e.end(append(e.tag(tag), c)) }
func (e *encoder) uint(tag int, n uint64)      { e.end(appendUint(e.tag(tag), n)) }

// decimal writes the number units x 10^-scale. The parameter min is the smallest number of digits
// after the point.
func (e *encoder) decimal(tag int, units int64, scale, min int) {
	e.end(fixedpoint.Append(e.tag(tag), units, scale, min))
}

func (e *encoder) time(tag int, ns int64, precision TimePrecision, last *secondText) {
	e.end(last.append(e.tag(tag), ns, precision))
}

// fields appends fields that are already encoded.
func (e *encoder) fields(encoded []byte) { e.buf = append(e.buf, encoded...) }

// finish fills in BodyLength, appends CheckSum, and returns the buffer.
func (e *encoder) finish() []byte {
	b, length := e.buf, len(e.buf)-e.body
	if length >= 100 && length < 1000 {
		putThree(b[e.body-4:], uint32(length))
	} else {
		var text [16]byte
		b = slices.Replace(b, e.body-4, e.body-1, appendUint(text[:0], uint64(length))...)
	}
	sum := checkSum(b[e.start:])
	b = append(b, "10=000\x01"...)
	putThree(b[len(b)-4:], uint32(sum))
	return b
}
