package fix

import (
	"slices"

	"exchange/internal/fixedpoint"
)

// encoder appends one message to a buffer: begin, fields in ascending order, finish. The buffer is
// the caller's; finish gives it back.
type encoder struct {
	buf []byte
	// start is where the message begins, body where the bytes that BodyLength counts begin.
	start, body int
}

// encoderOn starts an encoder that appends to dst.
func encoderOn(dst []byte) encoder { return encoder{buf: dst} }

// begin leaves three digits for BodyLength; finish moves the body when that guess was wrong.
func (e *encoder) begin(beginString string, msgType string) {
	b := append(append(append(e.buf, "8="...), beginString...), "\x019=000\x0135="...)
	e.start, e.body = len(e.buf), len(b)-len("35=")
	e.buf = append(append(b, msgType...), soh)
}

// tag returns the buffer with the beginning of a field. end takes it back with the value.
func (e *encoder) tag(tag int) []byte { return append(appendUint(e.buf, uint64(tag)), '=') }
func (e *encoder) end(b []byte)       { e.buf = append(b, soh) }

func (e *encoder) text(tag int, value string)  { e.end(append(e.tag(tag), value...)) }
func (e *encoder) bytes(tag int, value []byte) { e.end(append(e.tag(tag), value...)) }
func (e *encoder) char(tag int, c byte)        { e.end(append(e.tag(tag), c)) }
func (e *encoder) uint(tag int, n uint64)      { e.end(appendUint(e.tag(tag), n)) }

// decimal writes units of 10^-scale with at least min digits after the point.
func (e *encoder) decimal(tag int, units int64, scale, min int) {
	e.end(fixedpoint.Append(e.tag(tag), units, scale, min))
}

func (e *encoder) time(tag int, ns int64, precision TimePrecision, last *secondText) {
	e.end(last.append(e.tag(tag), ns, precision))
}

// fields copies fields that are encoded already.
func (e *encoder) fields(encoded []byte) { e.buf = append(e.buf, encoded...) }

// finish writes BodyLength and CheckSum and gives the buffer.
func (e *encoder) finish() []byte {
	b, length := e.buf, len(e.buf)-e.body
	if length >= 100 && length < 1000 {
		putThree(b[e.body-4:], uint32(length))
	} else {
		var text [16]byte
		b = slices.Replace(b, e.body-4, e.body-1, appendUint(text[:0], uint64(length))...)
	}
	sum := checkSum(b[e.start:])
	return append(b, '1', '0', '=', '0'+sum/100, '0'+sum/10%10, '0'+sum%10, soh)
}
