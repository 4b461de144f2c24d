package fix

import (
	"encoding/binary"
	"math/bits"
)

// indexedTags bounds the tags that Message finds without searching.
const indexedTags = 3072

// field is one tag=value of a frame: the value is frame[start:end].
type field struct {
	tag        int32
	start, end int32
}

// Message is one parsed frame: a flat table of its fields in the order received. It is used again
// for every frame; values are slices of the frame and live as long as that does.
type Message struct {
	frame  []byte
	fields []field
	// first is the position + 1 in fields of a tag's first occurrence, for tags 1..indexedTags-1.
	first   [indexedTags]uint16
	highest int // no higher tag has a position
	seconds secondsRead
	// Fields with a tag of ignore or echo are not in the table; the latter are in echoed.
	ignore, echo []int
	echoed       []field
}

// maxTagDigits bounds a tag as it is written.
const maxTagDigits = 9

// garbledFrame says why a frame counts as not received; empty: it does not.
type garbledFrame string

const (
	notGarbled       garbledFrame = ""
	garbledTag       garbledFrame = "unparsable tag"
	garbledFirst     garbledFrame = "8, 9 and 35 are not the first three fields"
	garbledLength    garbledFrame = "BodyLength is not the length of the body"
	garbledTrailer   garbledFrame = "the last field is not CheckSum"
	garbledSum       garbledFrame = "CheckSum is wrong"
	garbledTooManyOf garbledFrame = "too many fields"
)

// maxFields bounds the fields of a frame: the shortest is 1=x SOH.
const maxFields = MaxFrame / 4

// parse fills the table from a frame and checks BodyLength and CheckSum. After anything but
// notGarbled the table is empty.
func (m *Message) parse(frame []byte) garbledFrame {
	why := m.split(frame)
	if why == notGarbled {
		why = m.envelope()
	}
	if why != notGarbled {
		m.clear()
	}
	return why
}

// split fills the table with the fields of a frame that can be read, and gives the first reason why
// there are others.
func (m *Message) split(frame []byte) garbledFrame {
	m.clear()
	m.frame = frame
	pos, unreadable := 0, false
	dataEnd := 0 // a value does not end before this: that of a data field may hold SOH
	for ; pos < len(frame) && len(m.fields) < maxFields; pos++ {
		var head [4]byte // nearly all tags have at most three digits
		if pos+4 <= len(frame) {
			head = [4]byte(frame[pos : pos+4])
		}
		var tag, start int
		switch d0, d1, d2 := int(head[0]-'0'), int(head[1]-'0'), int(head[2]-'0'); {
		case head[2] == '=' && d0 <= 9 && d1 <= 9:
			tag, start = d0*10+d1, pos+3
		case head[3] == '=' && d0 <= 9 && d1 <= 9 && d2 <= 9:
			tag, start = d0*100+d1*10+d2, pos+4
		case head[1] == '=' && d0 <= 9:
			tag, start = d0, pos+2
		default:
			tag, start = parseTag(frame, pos)
			if start == 0 {
				unreadable, pos = true, endOfValue(frame, pos)
				continue
			}
		}
		pos = max(start, dataEnd)
		if pos+1 < len(frame) && frame[pos] != soh && frame[pos+1] == soh {
			pos++ // half of an order's values have one byte
		} else {
			pos = endOfValue(frame, pos)
		}
		m.fields = append(m.fields, field{tag: int32(tag), start: int32(start), end: int32(pos)})
		if uint(tag) < indexedTags {
			if m.first[tag] == 0 {
				m.first[tag], m.highest = uint16(len(m.fields)), max(m.highest, tag)
			}
			if dataTags[tag] != 0 {
				dataEnd = m.endOfData()
			}
		}
	}
	m.setAside()
	switch {
	case unreadable:
		return garbledTag
	case pos < len(frame):
		return garbledTooManyOf
	case pos > len(frame): // the last value has no SOH
		return garbledTrailer
	}
	return notGarbled
}

// endOfData is where the data field ends whose length the table's last field gives; 0: there is no
// such field.
func (m *Message) endOfData() int {
	last := m.fields[len(m.fields)-1]
	n, ok := parseUint(m.frame[last.start:last.end])
	tag, start := parseTag(m.frame, int(last.end)+1)
	if !ok || tag != int(dataTags[last.tag]) || n >= uint64(len(m.frame)-start) || m.frame[start+int(n)] != soh {
		return 0
	}
	return start + int(n)
}

// parseTag reads "tag=" at pos: the tag, which may be negative, and where its value starts; 0: it
// is none.
func parseTag(frame []byte, pos int) (tag, value int) {
	sign := 1
	if pos < len(frame) && frame[pos] == '-' {
		sign = -1
		pos++
	}
	first := pos
	for ; pos < len(frame) && frame[pos]-'0' <= 9; pos++ {
		tag = tag*10 + int(frame[pos]-'0')
	}
	if pos == first || pos-first > maxTagDigits || pos >= len(frame) || frame[pos] != '=' {
		return 0, 0
	}
	return tag * sign, pos + 1
}

// firstSOH has its lowest bit in the first byte of a word that is SOH; 0: there is none. In the
// word with SOH made zero, that is the lowest byte whose top bit is set by the subtraction and was
// not set before.
func firstSOH(word uint64) uint64 {
	const ones, tops = 0x0101010101010101, 0x8080808080808080
	word ^= ones * soh
	return (word - ones) &^ word & tops
}

// endOfValue is where the SOH at or after pos is, len(frame) if there is none.
func endOfValue(frame []byte, pos int) int {
	for pos+8 <= len(frame) {
		if zero := firstSOH(binary.LittleEndian.Uint64(frame[pos : pos+8])); zero != 0 {
			return pos + bits.TrailingZeros64(zero)>>3
		}
		pos += 8
	}
	for pos < len(frame) && frame[pos] != soh {
		pos++
	}
	return pos
}

// envelope checks the first three fields and the last.
func (m *Message) envelope() garbledFrame {
	n := len(m.fields)
	if n < 4 || m.fields[0].tag != tagBeginString || m.fields[1].tag != tagBodyLength ||
		m.fields[2].tag != tagMsgType ||
		m.fields[2].start == m.fields[2].end {
		return garbledFirst
	}
	last := m.fields[n-1]
	if last.tag != tagCheckSum || last.end-last.start != 3 {
		return garbledTrailer
	}
	trailer := last.start - int32(len("10="))
	length, ok := parseUint(m.valueAt(1))
	if !ok || length != uint64(trailer-(m.fields[1].end+1)) {
		return garbledLength
	}
	sum, ok := parseUint(m.valueAt(n - 1))
	if !ok || sum != uint64(checkSum(m.frame[:trailer])) {
		return garbledSum
	}
	return notGarbled
}

// clear empties the table.
func (m *Message) clear() {
	clear(m.first[:m.highest+1])
	m.fields, m.highest = m.fields[:0], 0
}

func (m *Message) valueAt(i int) []byte {
	f := m.fields[i]
	return m.frame[f.start:f.end:f.end]
}

// get is the value of a tag's first occurrence, nil if there is none. tag < indexedTags.
func (m *Message) get(tag int) []byte {
	i := m.first[tag]
	if i == 0 {
		return nil
	}
	return m.valueAt(int(i) - 1)
}

// has tells whether the tag is there, with or without a value. tag < indexedTags.
func (m *Message) has(tag int) bool { return m.first[tag] != 0 }

// is tells whether the tag's value is the one byte c.
func (m *Message) is(tag int, c byte) bool {
	if m.first[tag] == 0 {
		return false
	}
	f := m.fields[m.first[tag]-1]
	return f.end-f.start == 1 && m.frame[f.start] == c
}

// time reads the tag's UTCTimestamp.
func (m *Message) time(tag int) (int64, bool) { return parseTimestamp(m.get(tag), &m.seconds) }

// msgType is MsgType (35).
func (m *Message) msgType() []byte { return m.valueAt(2) }

// dataTags has for each length field the data field that it announces, and 0 for every other tag.
var dataTags = func() (data [indexedTags]uint16) {
	for _, tag := range []uint16{90, 95, 212, 348, 350, 352, 354, 356, 358, 360, 362, 364, 445, 618, 621,
		1184, 1277, 1280, 1282, 1359, 1397, 1401, 1403, 1468, 1618, 1620} {
		data[tag] = tag + 1
	}
	data[93] = 89
	return data
}()

// announces tells whether the field at i, which announces a data field, has that behind it, with as
// many bytes as it says. It is true of every other field.
func (m *Message) announces(i int) bool {
	data := int32(dataTags[m.fields[i].tag])
	if data == 0 {
		return true
	}
	if i+1 == len(m.fields) || m.fields[i+1].tag != data {
		return false
	}
	n, ok := parseUint(m.valueAt(i))
	next := m.fields[i+1]
	return ok && n == uint64(next.end-next.start)
}
