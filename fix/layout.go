package fix

import "encoding/binary"

// layout is the fields of the last valid order, cancel or replacement that a client has sent. Its
// next one mostly has the same tags in the same order, and then only the values have to be checked.
// This is the fast path of parse and validate; FuzzLayout keeps both equal.
type layout struct {
	version *Version     // nil: none is known
	fields  []knownField // without CheckSum
	unread  bool
}

// knownField is one field of a layout.
type knownField struct {
	text uint64 // its first eight bytes
	// tagBits and allBits select "tag=" and, if it fits, the whole field; tagLen and allLen are
	// their lengths. allLen 0: it does not fit.
	tagBits, allBits uint64
	tagLen, allLen   uint8
	rule             fieldRule
	tag              int32
}

// layoutOf gives the layout for a MsgType; nil: it has none.
func (m *Message) layoutOf(msgType []byte) *layout {
	if len(msgType) != 1 || int(msgType[0]-'D') >= len(m.layouts) {
		return nil
	}
	return &m.layouts[msgType[0]-'D']
}

// learn keeps the layout of a valid message, unless one of its values decides about other fields.
func (m *Message) learn(v *Version) {
	l := m.layoutOf(m.msgType())
	if l == nil || v.message(m.msgType()) == nil {
		return
	}
	l.version, l.fields, l.unread = nil, l.fields[:0], m.unread
	from := int32(0)
	for _, f := range m.fields[:len(m.fields)-1] {
		k := knownField{text: binary.LittleEndian.Uint64(m.frame[from:]), rule: v.fields[f.tag], tag: f.tag}
		if k.rule.format == formatCount || dataTagOf(f.tag) != 0 || f.tag == tagApplVerID || f.start-from > 8 {
			return
		}
		k.tagLen, k.tagBits = uint8(f.start-from), 1<<(8*(f.start-from))-1
		if n := f.end + 1 - from; n <= 8 {
			k.allLen, k.allBits = uint8(n), 1<<(8*n)-1
		}
		l.fields, from = append(l.fields, k), f.end+1
	}
	l.version = v
}

// parseKnown reads a frame that has a known layout and no fault. After false the table is invalid.
func (m *Message) parseKnown(v *Version, frame []byte) bool {
	const trailerLen = len("10=000\x01")
	end := len(frame) - trailerLen
	kind := endOfValue(frame, len("8=\x019=")+len(v.BeginString)) + len("\x0135=")
	if kind >= end || frame[kind+1] != soh || string(frame[end:end+3]) != "10=" || frame[len(frame)-1] != soh {
		return false
	}
	l := m.layoutOf(frame[kind : kind+1])
	if l == nil || l.version != v {
		return false
	}
	if m.arranged != l {
		m.arrange(l)
	}
	pos, fields := 0, m.fields[:len(l.fields)]
	for i := range fields {
		if pos >= end {
			return false
		}
		k := &l.fields[i]
		differs, start := binary.LittleEndian.Uint64(frame[pos:pos+8])^k.text, pos+int(k.tagLen)
		if k.allLen != 0 && differs&k.allBits == 0 {
			pos += int(k.allLen) - 1
		} else if pos = endOfValue(frame, start); differs&k.tagBits != 0 || pos == start {
			return false
		} else if (k.rule.format != formatString || k.rule.values != 0) &&
			v.badValue(&k.rule, frame[start:pos], &m.seconds) != 0 {
			return false
		}
		fields[i].start, fields[i].end = int32(start), int32(pos)
		pos++
	}
	m.fields[len(fields)] = field{tagCheckSum, int32(end + len("10=")), int32(len(frame) - 1)}
	m.frame, m.unread = frame, l.unread
	return pos == end && int(fields[2].start) == kind && m.envelope() == notGarbled
}

// arrange gives the table the tags of a layout.
func (m *Message) arrange(l *layout) {
	m.clear()
	fields := m.fields
	for i := range l.fields {
		tag := l.fields[i].tag
		fields, m.first[tag] = append(fields, field{tag: tag}), uint16(i+1)
	}
	m.fields = append(fields, field{tag: tagCheckSum})
	m.first[tagCheckSum], m.arranged = uint16(len(m.fields)), l
}
