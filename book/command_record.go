package book

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"reflect"
	"slices"

	"exchange/book/internal/state"
)

// A Record is a change of the state with named fields, for what does not fit a Command: a struct
// whose fields are strings, integers and bools, each with the tag `record:"name"`. The fields of
// an embedded struct count as its own.
//
// In the log a record is one or more RecordPart commands. Together they carry its fields: the name
// behind a length of 1 byte, the value behind one of 2. Fields that are 0 or empty are left out.
// The last part gives RecordDone or RecordRefused. A first part drops what a leader before has left
// unfinished.
type Record interface {
	// apply makes the change, or changes nothing and returns the reason.
	apply(m *Market) Reason
}

type recordKind struct {
	since rulesVersion // the first version of the rules that has it
	typ   reflect.Type
}

// recordKinds has the records by their numbers in the log, which never change.
var recordKinds = [...]recordKind{
	1:  {RecordBehaviour, reflect.TypeFor[Listing]()},
	2:  {secondDayBehaviour, reflect.TypeFor[Schedule]()},
	3:  {secondDayBehaviour, reflect.TypeFor[ResetRule]()},
	4:  {ReferenceBehaviour, reflect.TypeFor[InstrumentChange]()},
	5:  {ReferenceBehaviour, reflect.TypeFor[ParticipantChange]()},
	6:  {ReferenceBehaviour, reflect.TypeFor[SessionChange]()},
	7:  {ReferenceBehaviour, reflect.TypeFor[OperatorChange]()},
	8:  {ReferenceBehaviour, reflect.TypeFor[Note]()},
	9:  {ReferenceBehaviour, reflect.TypeFor[ActionNote]()},
	10: {VenueBehaviour, reflect.TypeFor[CalendarChange]()},
	11: {VenueBehaviour, reflect.TypeFor[InstrumentRules]()},
	12: {VenueBehaviour, reflect.TypeFor[ParticipantRules]()},
	13: {VenueBehaviour, reflect.TypeFor[TradeCancel]()},
	14: {VenueBehaviour, reflect.TypeFor[APIKeyChange]()},
	15: {VenueBehaviour, reflect.TypeFor[Transfer]()},
	16: {VenueBehaviour, reflect.TypeFor[FundsEnd]()},
	17: {IsolationBehaviour, reflect.TypeFor[InstrumentFees]()},
	18: {IsolationBehaviour, reflect.TypeFor[ParticipantTerms]()},
	19: {IsolationBehaviour, reflect.TypeFor[CoverRule]()},
}

// recordFields has the fields of each kind.
var recordFields = func() (all [len(recordKinds)][]reflect.StructField) {
	for kind := 1; kind < len(all); kind++ {
		all[kind] = slices.DeleteFunc(reflect.VisibleFields(recordKinds[kind].typ),
			func(f reflect.StructField) bool { return f.Anonymous })
	}
	return all
}()

// fieldBytes returns the value of a field in the log: a text, or a number of 8 bytes.
func fieldBytes(v reflect.Value) []byte {
	switch {
	case v.CanInt():
		return binary.LittleEndian.AppendUint64(nil, uint64(v.Int()))
	case v.CanUint():
		return binary.LittleEndian.AppendUint64(nil, v.Uint())
	case v.Kind() == reflect.Bool:
		return binary.LittleEndian.AppendUint64(nil, state.Flag(v.Bool()))
	}
	return []byte(v.String())
}

// setField returns the reverse; false: the field cannot have the value.
func setField(v reflect.Value, b []byte) bool {
	switch {
	case v.Kind() == reflect.String:
		v.SetString(string(b))
	case len(b) != 8:
		return false
	case v.CanInt():
		v.SetInt(int64(binary.LittleEndian.Uint64(b)))
	case v.CanUint():
		v.SetUint(binary.LittleEndian.Uint64(b))
	default:
		v.SetBool(b[0] == 1)
	}
	return bytes.Equal(fieldBytes(v), b)
}

// MaxRecordLen bounds the encoded fields of a record, in bytes.
const MaxRecordLen = 4096

// ErrBehaviour says that the rules in force do not have what is asked for.
var ErrBehaviour = errors.New("book: the cluster version in effect is too old")

// AppendRecord appends the commands that bring a record into the log. They must be proposed in
// their order. The record's event will have request as its InSeq.
func (m *Market) AppendRecord(dst []Command, r Record, request uint64) ([]Command, error) {
	v, c := reflect.Indirect(reflect.ValueOf(r)), state.Codec{}
	kind := slices.IndexFunc(recordKinds[:], func(k recordKind) bool { return k.typ == v.Type() })
	if kind < 0 || recordKinds[kind].since > m.rules {
		return dst, fmt.Errorf("%w for a %T: cluster version %d (`behaviour`)", ErrBehaviour, r, m.rules)
	}
	for _, field := range recordFields[kind] {
		if value := v.FieldByIndex(field.Index); !value.IsZero() {
			state.Sized[uint8](&c, []byte(field.Tag.Get("record")))
			state.Sized[uint16](&c, fieldBytes(value))
		}
	}
	if len(c.Bytes) > MaxRecordLen {
		return dst, fmt.Errorf("%w: a %T of %d bytes, at most %d are allowed", ErrValue, r, len(c.Bytes), MaxRecordLen)
	}
	head := recordHead{byte(kind), request, int64(len(c.Bytes))}
	for at := 0; at == 0 || at < len(c.Bytes); at += MaxText {
		dst = append(dst, head.part(c.Bytes, at))
	}
	return dst, nil
}

// unfinishedRecord is what has come of a record that has more parts.
type unfinishedRecord struct {
	recordHead
	fields []byte
}

func (u *unfinishedRecord) code(c *state.Codec) {
	c.Values(&u.kind, &u.request, &u.length)
	if fields := state.Sized[uint16](c, u.fields); c.Reading {
		u.fields = fields
	}
}

// take adds a part. last: no other one follows; then why says if the parts give no record.
func (u *unfinishedRecord) take(c *Command) (fields []byte, last bool, why Reason) {
	head, offset := c.recordPart()
	if offset == 0 {
		*u = unfinishedRecord{recordHead: head}
	}
	why = MalformedRecord
	if head == u.recordHead && offset == int64(len(u.fields)) && head.length >= offset && head.length <= MaxRecordLen {
		u.fields = c.appendText(u.fields)
		if int64(len(u.fields)) < head.length {
			return nil, false, NoReason
		}
		fields, why = u.fields[:head.length], NoReason
	}
	*u = unfinishedRecord{}
	return fields, true, why
}

// recordPart takes a part, and applies the record behind its last one.
func (m *Market) recordPart() {
	if !m.rules.hasRecords() {
		return
	}
	c, subject := m.cmd, ""
	fields, last, why := m.record.take(c)
	if !last {
		return
	}
	var r Record
	if why == NoReason {
		r, subject, why = decodeRecord(c.Code, fields, m.rules)
	}
	var p Preview
	if r, is := r.(checkedRecord); is {
		p = r.check(m)
		why = p.Reason
	}
	if why == NoReason {
		why = r.apply(m)
	}
	e := m.event(RecordDone)
	e.Code, e.InSeq, e.Qty, e.Reason = c.Code, c.InSeq, int64(p.Orders), why
	if why != NoReason {
		e.Kind = RecordRefused
	}
	copy(e.ClientID[:], subject)
}

// A RecordReader puts records together from the commands of a log, without a market.
type RecordReader struct{ parts unfinishedRecord }

// Read takes a RecordPart. last: it ends a record, which is nil if it is malformed or unknown.
func (r *RecordReader) Read(c *Command) (record Record, last bool) {
	fields, last, why := r.parts.take(c)
	if last && why == NoReason {
		record, _, _ = decodeRecord(c.Code, fields, knownBehaviour)
	}
	return record, last
}

// decodeRecord returns a record, or why there is none. subject is its first field, if that is a
// string.
func decodeRecord(kind byte, fields []byte, rules rulesVersion) (r Record, subject string, why Reason) {
	if kind == 0 || int(kind) >= len(recordKinds) || recordKinds[kind].since > rules {
		return nil, "", UnknownRecord
	}
	v, c := reflect.New(recordKinds[kind].typ).Elem(), state.Codec{Reading: true, Bytes: fields}
	known := recordFields[kind]
	for len(c.Bytes) > 0 {
		name, value := state.Sized[uint8](&c, nil), state.Sized[uint16](&c, nil)
		i := slices.IndexFunc(known, func(f reflect.StructField) bool { return f.Tag.Get("record") == string(name) })
		switch {
		case c.Err == nil && i < 0:
			return nil, subject, UnknownRecord
		case c.Err != nil || !v.FieldByIndex(known[i].Index).IsZero() || !setField(v.FieldByIndex(known[i].Index), value):
			return nil, subject, MalformedRecord
		case i == 0 && known[0].Type.Kind() == reflect.String:
			subject = string(value)
		}
	}
	return v.Interface().(Record), subject, NoReason
}
