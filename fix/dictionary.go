package fix

import (
	"fmt"
	"strconv"
	"strings"
)

//go:generate go run ./dictionary

// The dictionary of a FIX version is built in two steps:
//
//  1. `go generate` turns dictionary/table.txt into a versionSpec for each version (table_*.go). A
//     versionSpec is a compact text.
//  2. When the program starts, newVersion turns each versionSpec into a Version. Its tables are
//     indexed by tag, so that validate needs no search.

// format is the data type of a field's value.
type format uint8

const (
	formatString format = iota
	formatChar
	formatBoolean
	formatInt
	formatSeqNum
	formatLength
	formatFloat
	formatTimestamp
	formatDate
	formatData
	formatCount    // NumInGroup
	formatMultiple // several values, separated by spaces
	formats
)

// place is the part of a message that a field belongs to.
type place uint8

const (
	inBody place = iota
	inHeader
	inTrailer
)

// fieldRule is a FIX version's definition of one tag, in a form that is fast to check.
type fieldRule struct {
	defined bool
	format  format
	place   place
	// The flag unread is set for a body field that the order handlers do not interpret, because its
	// tag is not in the variable understood. The flag reported is set if an ExecutionReport may
	// have the tag.
	unread, reported bool
	// The field values is the index of this tag's allowed values in Version.values. It is 0 if any
	// value is allowed.
	values uint16
	// goodBytes says for each one-byte value whether badValue accepts it. It is a fast path: half
	// of an order's values have only one byte.
	goodBytes *[256]bool
}

// valueSet has the allowed values of a field. One-byte values are in a bit set, and longer values
// in a list.
type valueSet struct {
	bytes  [2]uint64
	longer []string
}

func (s *valueSet) has(value []byte) bool {
	if len(value) == 1 {
		c := value[0]
		return c < 128 && s.bytes[c>>6]&(1<<(c&63)) != 0
	}
	for _, v := range s.longer {
		if v == string(value) {
			return true
		}
	}
	return false
}

// tagSet is a set of tags below indexedTags.
type tagSet [indexedTags / 64]uint64

func (s *tagSet) add(tag int)      { s[tag>>6] |= 1 << (tag & 63) }
func (s *tagSet) has(tag int) bool { return s[tag>>6]>>(tag&63)&1 != 0 }

// groupRule describes a repeating group. delimiter is the tag of its first member, which begins
// each instance.
type groupRule struct {
	delimiter int32
	members   tagSet
	required  []int32
	groups    []groupAt
}

// groupAt links the tag of a NumInGroup field to the rule of its repeating group.
type groupAt struct {
	count int32
	rule  *groupRule
}

func groupOf(groups []groupAt, count int32) *groupRule {
	for i := range groups {
		if groups[i].count == count {
			return groups[i].rule
		}
	}
	return nil
}

// messageRule is a FIX version's definition of the body of one supported message.
type messageRule struct {
	name     string
	allowed  tagSet
	required []int
	groups   []groupAt
	// If fields is not nil, only the tags in that set count as defined in this message. The session
	// messages of FIXT.1.1 have such a set, because they may use only the tags of FIXT.1.1 itself.
	fields *tagSet
}

// Version is a supported FIX version, with its dictionary. The versions are package variables,
// which are built at program start and never change.
type Version struct {
	// Name is the version's name, such as FIX.5.0SP2. BeginString is the value of tag 8.
	Name, BeginString string
	// ApplVerID is the DefaultApplVerID (1137) if the version runs over FIXT.1.1. Otherwise it is
	// empty.
	ApplVerID string
	// isFIX42 is set for FIX.4.2. Its reports have ExecTransType (20), and it lacks the ExecTypes F
	// and I.
	isFIX42 bool
	// The field triggered is the ExecType that reports a triggered stop order.
	triggered byte

	fields [indexedTags]fieldRule
	values []valueSet
	// These two fields have the rules of the supported messages. The array is for one-byte
	// MsgTypes, and the map is for the other MsgTypes.
	one    [128]*messageRule
	longer map[string]*messageRule
	// The map known has every MsgType that the version defines, including those that we do not
	// support.
	known        map[string]bool
	header       []int // required header fields, besides 8, 9 and 35
	headerGroups []groupAt
	rejectReason *valueSet // the values of SessionRejectReason (373) that the version defines
}

// The supported FIX versions.
var (
	FIX42    = newVersion("FIX.4.2", &fix42)
	FIX44    = newVersion("FIX.4.4", &fix44)
	FIX50SP2 = newVersion("FIX.5.0SP2", &fix50SP2)
)

// VersionNames lists the names of all supported versions.
var VersionNames = []string{FIX42.Name, FIX44.Name, FIX50SP2.Name}

// VersionNamed returns the version that has the given name or BeginString.
func VersionNamed(name string) (*Version, bool) {
	for _, v := range []*Version{FIX42, FIX44, FIX50SP2} {
		if name == v.Name || name == v.BeginString {
			return v, true
		}
	}
	return nil, false
}

// versionSpec is the compact form of a version that the generator in fix/dictionary writes. A
// header, trailer or body is a list of tags, separated by spaces. A "!" after a tag marks the field
// as required. Parentheses after a NumInGroup tag enclose the tags of its group, with the delimiter
// first.
type versionSpec struct {
	beginString, applVerID string
	fields                 []typedFields
	values                 []valueSpec
	msgTypes               string
	header, trailer        string
	messages               []messageSpec
}

type typedFields struct {
	format format
	tags   string
}

type valueSpec struct{ values, tags string }

type messageSpec struct{ msgType, name, body string }

// newVersion builds a version's tables from its specification. It panics if the specification has
// an invalid tag.
func newVersion(name string, s *versionSpec) *Version {
	v := &Version{
		Name: name, BeginString: s.beginString, ApplVerID: s.applVerID, isFIX42: s.beginString == "FIX.4.2", triggered: 'D',
		known: map[string]bool{}, longer: map[string]*messageRule{}, values: make([]valueSet, 1),
	}
	for _, f := range s.fields {
		for _, tag := range tagsIn(f.tags) {
			v.fields[tag] = fieldRule{defined: true, format: f.format}
		}
	}
	for _, s := range s.values {
		v.values = append(v.values, newValueSet(s.values))
		for _, tag := range tagsIn(s.tags) {
			v.fields[tag].values = uint16(len(v.values) - 1)
		}
	}
	v.rejectReason = &v.values[v.fields[tagSessionRejectReason].values]
	if v.values[v.fields[tagExecType].values].has([]byte{'L'}) {
		v.triggered = 'L'
	}
	for _, t := range strings.Fields(s.msgTypes) {
		v.known[t] = true
	}
	b := bodyReader{version: v, groups: map[string]*groupRule{}}
	b.envelope(s)
	for _, m := range s.messages {
		rule := &messageRule{name: m.name}
		b.words = m.body
		b.read(func(tag int, required bool) {
			rule.allowed.add(tag)
			if required {
				rule.required = append(rule.required, tag)
			}
		}, &rule.groups)
		if len(m.msgType) == 1 {
			v.one[m.msgType[0]] = rule
		} else {
			v.longer[m.msgType] = rule
		}
	}
	if v.ApplVerID != "" {
		v.limitTags("012345A")
	}
	// Fields with the same format and the same allowed values share one table.
	goodBytes := make([][formats]*[256]bool, len(v.values))
	for tag := range v.fields {
		f := &v.fields[tag]
		shared := &goodBytes[f.values][f.format]
		if *shared == nil {
			*shared = v.goodBytes(f)
		}
		f.unread = f.place == inBody && !understood.has(tag)
		f.reported = v.has("8", tag)
		f.goodBytes = *shared
	}
	return v
}

// goodBytes returns a table that says for each one-byte value whether it is valid for the field.
func (v *Version) goodBytes(f *fieldRule) *[256]bool {
	good, value := new([256]bool), make([]byte, 1)
	for c := range good {
		value[0] = byte(c)
		good[c] = v.badValue(f, value, nil) == 0
	}
	return good
}

// limitTags makes the given message types accept only a small set of tags as defined: those of the
// header, of the trailer, and of the bodies of all these types. Each byte of msgTypes is one
// MsgType.
func (v *Version) limitTags(msgTypes string) {
	known := &tagSet{}
	for tag := range v.fields {
		if v.fields[tag].place != inBody {
			known.add(tag)
		}
	}
	for i := range msgTypes {
		rule := v.one[msgTypes[i]]
		rule.fields = known
		for k := range known {
			known[k] |= rule.allowed[k]
		}
		for _, g := range rule.groups {
			for k := range known {
				known[k] |= g.rule.members[k]
			}
		}
	}
}

func tagsIn(list string) []int {
	var tags []int
	for w := range strings.FieldsSeq(list) {
		tags = append(tags, tagIn(w))
	}
	return tags
}

func tagIn(word string) int {
	tag, err := strconv.Atoi(word)
	if err != nil || tag <= 0 || tag >= indexedTags {
		panic(fmt.Sprintf("fix: tag %q of a table", word))
	}
	return tag
}

func newValueSet(list string) (s valueSet) {
	for _, w := range strings.Fields(list) {
		if len(w) > 1 {
			s.longer = append(s.longer, w)
			continue
		}
		s.bytes[w[0]>>6] |= 1 << (w[0] & 63)
	}
	return s
}

// bodyReader parses the tag lists of a versionSpec. Messages that have the same repeating group
// share one groupRule.
type bodyReader struct {
	version *Version
	groups  map[string]*groupRule
	words   string
}

// envelope parses the header and the trailer, and marks the tags that belong to them.
func (b *bodyReader) envelope(s *versionSpec) {
	v := b.version
	b.words = s.header
	b.read(func(tag int, required bool) {
		v.fields[tag].place = inHeader
		if required && tag != tagBeginString && tag != tagBodyLength && tag != tagMsgType {
			v.header = append(v.header, tag)
		}
	}, &v.headerGroups)
	for _, g := range v.headerGroups {
		for tag := range v.fields {
			if g.rule.members.has(tag) {
				v.fields[tag].place = inHeader
			}
		}
	}
	b.words = s.trailer
	b.read(func(tag int, required bool) { v.fields[tag].place = inTrailer }, nil)
}

// read parses tags up to the end of the list or of the current group, and calls the function tell
// for each tag. It appends the repeating groups that it finds to *groups.
func (b *bodyReader) read(tell func(tag int, required bool), groups *[]groupAt) {
	for {
		for b.words != "" && b.words[0] <= ' ' {
			b.words = b.words[1:]
		}
		if b.words == "" || b.words[0] == ')' {
			return
		}
		n := 0
		for n < len(b.words) && b.words[n]-'0' <= 9 {
			n++
		}
		tag := tagIn(b.words[:n])
		b.words = b.words[n:]
		required := strings.HasPrefix(b.words, "!")
		if required {
			b.words = b.words[1:]
		}
		tell(tag, required)
		if strings.HasPrefix(b.words, "(") {
			*groups = append(*groups, groupAt{int32(tag), b.group()})
		}
	}
}

func (b *bodyReader) group() *groupRule {
	start := b.words
	b.words = b.words[1:]
	rule := &groupRule{}
	b.read(func(tag int, required bool) {
		if rule.delimiter == 0 {
			rule.delimiter = int32(tag)
		} else if required {
			rule.required = append(rule.required, int32(tag))
		}
		rule.members.add(tag)
	}, &rule.groups)
	b.words = b.words[1:] // skip the closing parenthesis
	text := start[:len(start)-len(b.words)]
	if same := b.groups[text]; same != nil {
		return same
	}
	b.groups[text] = rule
	return rule
}

// message returns the rule for a MsgType, or nil if the exchange does not support that MsgType.
func (v *Version) message(msgType []byte) *messageRule {
	if len(msgType) == 1 && msgType[0] < 128 {
		return v.one[msgType[0]]
	}
	return v.longer[string(msgType)]
}

// has reports whether the body of a message may have the tag, outside of any repeating group.
func (v *Version) has(msgType string, tag int) bool {
	rule := v.message([]byte(msgType))
	return rule != nil && rule.allowed.has(tag)
}

// Counts reports whether the tag is a NumInGroup field, which starts a repeating group.
func (v *Version) Counts(tag int) bool {
	return tag > 0 && tag < indexedTags && v.fields[tag].defined && v.fields[tag].format == formatCount
}

// InGroup reports whether a tag belongs to a repeating group of a message, or to a group nested in
// it. count is the NumInGroup tag of the group.
func (v *Version) InGroup(msgType string, count, tag int) bool {
	rule := v.message([]byte(msgType))
	if rule == nil {
		return false
	}
	return inGroup(groupOf(rule.groups, int32(count)), tag)
}

// groupHas reports whether the tag is a direct member of a top-level repeating group of a message.
// count is the NumInGroup tag of the group.
func (v *Version) groupHas(msgType string, count, tag int) bool {
	rule := v.message([]byte(msgType))
	g := groupOf(rule.groups, int32(count))
	return g != nil && g.members.has(tag)
}

func inGroup(g *groupRule, tag int) bool {
	if g == nil || tag <= 0 || tag >= indexedTags {
		return false
	}
	if g.members.has(tag) {
		return true
	}
	for _, nested := range g.groups {
		if inGroup(nested.rule, tag) {
			return true
		}
	}
	return false
}
