package book

import (
	"strings"

	"exchange/book/internal/refdata"
	"exchange/book/internal/state"
)

// From ReferenceBehaviour on, records add, change and remove the reference data: instruments
// (reference_instruments.go), participants and sessions (reference_participants.go), and operators.
//
// What a number means never changes, because reports, outcomes and commands that are under way
// name it. So an instrument with a new tick or lot, and a session of another participant, get a new
// number. The old number is retired, as is that of a removed entry, and stays known.

// Op is what a record does with its entry. But for OpRemove, the record has the whole entry.
type Op string

const (
	// OpPut adds the entry, or changes it if it exists.
	OpPut    Op = ""
	OpAdd    Op = "add"
	OpChange Op = "change"
	OpRemove Op = "remove"
)

// rejectReason returns the reject reason if it cannot be done with an entry that exists, or does
// not.
func (op Op) rejectReason(exists bool) Reason {
	switch {
	case op != OpPut && op != OpAdd && op != OpChange && op != OpRemove:
		return MalformedRecord
	case op == OpAdd && exists:
		return EntryExists
	case (op == OpChange || op == OpRemove) && !exists:
		return NoSuchEntry
	}
	return NoReason
}

// Bounds of the reference data. Lengths are in bytes.
const (
	// MaxName is the longest name of an instrument, of a currency and of a group.
	MaxName = 20
	// MaxSettings is the longest Settings of a session or an operator.
	MaxSettings  = 3584
	MaxOperators = 1024
	MaxNotes     = 1 << 17
	maxNoteName  = 64
	maxNoteText  = 512
)

// The Codes of ReferenceChanged.
const (
	OfInstrument  byte = 'I'
	OfParticipant byte = 'P'
	OfSession     byte = 'S'
	OfOperator    byte = 'O'
	OfCalendar    byte = 'C'
)

// reference is what ReferenceBehaviour adds to the state, besides refdata's entries.
type reference struct {
	// changes counts the changes, days the new days.
	changes, days uint64
	halted        bool
	sessions      []sessionEntry // by number
	operators     refdata.Texts
	notes         refdata.Texts
	// named has the newest number of each session's name, accounts that of each OUCH name in upper
	// case. Both are derived.
	named, accounts map[string]uint16
}

// Preview is what a record would do.
type Preview struct {
	// Reason is why it would be refused.
	Reason Reason
	// Orders would end at once. Pending: the tick or lot would hold from the next day, and then
	// OrdersNextDay of the orders that are open now would not fit.
	Orders, OrdersNextDay int
	Pending               bool
}

// checkedRecord is a Record that is applied only if check has no Reason.
type checkedRecord interface {
	check(m *Market) Preview
}

// Preview returns what a record that changes an instrument, participant, session or operator would
// do now. It takes time in proportion to the orders of that entry.
func (m *Market) Preview(r Record) (p Preview) {
	if !m.rules.changesReferenceData() {
		return Preview{Reason: UnknownRecord}
	}
	if r, is := r.(checkedRecord); is {
		p = r.check(m)
	}
	if r, is := r.(interface{ misfits(*Market) int }); is && p.Pending {
		p.OrdersNextDay = r.misfits(m)
	}
	return p
}

// ReferenceRevision rises with each change of the reference data, the schedule or a Note.
func (m *Market) ReferenceRevision() uint64 {
	return m.reference.changes + uint64(m.Behaviour()+m.NumInstruments()+m.NumParticipants()+m.NumSessions())
}

// countChange counts a change. Older rules have no place for the count.
func (r *reference) countChange(rules rulesVersion) {
	r.changes += state.Flag(rules.countsReferenceChanges())
}

// changed counts a change, and tells the gateways.
func (m *Market) changed(of byte, number uint16, name string) {
	m.reference.countChange(m.rules)
	e := m.event(ReferenceChanged)
	e.Code, e.Qty, e.ClientID = of, int64(number), MakeClientID(name)
}

// isWord reports whether a text has at most so many printable ASCII characters, and no blank.
func isWord(text string, most int) bool {
	return len(text) <= most && !strings.ContainsFunc(text, func(r rune) bool { return r <= ' ' || r > '~' })
}

// isName reports whether a text can name a participant, a session or an operator.
func isName(text string) bool {
	return text != "" && len(text) <= ClientIDLen && !strings.ContainsFunc(text, func(r rune) bool { return r < ' ' })
}

// OperatorSpec is an operator. The market does not interpret its Settings, which must not be empty.
type OperatorSpec struct {
	Name     string `record:"name"`
	Settings string `record:"settings"`
}

// OperatorChange is the Record that adds, changes or removes an operator.
type OperatorChange struct {
	OperatorSpec
	Op Op `record:"op"`
}

func (r OperatorChange) check(m *Market) Preview {
	_, exists := m.Operator(r.Name)
	why := r.Op.rejectReason(exists)
	switch {
	case why != NoReason || r.Op == OpRemove:
	case !isName(r.Name):
		why = NameInvalid
	case r.Settings == "" || len(r.Settings) > MaxSettings:
		why = SettingsInvalid
	case !exists && len(m.reference.operators.All) >= MaxOperators:
		why = OperatorsFull
	}
	return Preview{Reason: why}
}

func (r OperatorChange) apply(m *Market) Reason {
	if r.Op == OpRemove {
		r.Settings = ""
	}
	if m.reference.operators.Set(r.Name, r.Settings) {
		m.changed(OfOperator, 0, r.Name)
	}
	return NoReason
}

// Operator finds an operator.
func (m *Market) Operator(name string) (OperatorSpec, bool) {
	settings := m.reference.operators.Get(name)
	return OperatorSpec{name, settings}, settings != ""
}

// Operators lists all operators by name.
func (m *Market) Operators() (all []OperatorSpec) {
	for _, t := range m.reference.operators.All {
		all = append(all, OperatorSpec{t.Name, t.Text})
	}
	return all
}

// Note is the Record that keeps a Text of up to 512 bytes under a Name of up to 64. An empty Text
// deletes the note. The market does not interpret notes: with them the replicas remember which
// entries of a configuration file have been removed or replaced.
type Note struct {
	Name string `record:"name"`
	Text string `record:"text"`
}

func (r Note) apply(m *Market) Reason {
	switch notes := &m.reference.notes; {
	case r.Name == "" || len(r.Name) > maxNoteName || len(r.Text) > maxNoteText:
		return MalformedRecord
	case r.Text != "" && len(notes.All) >= MaxNotes && notes.Get(r.Name) == "":
		return NotesFull
	case notes.Set(r.Name, r.Text):
		m.reference.countChange(m.rules)
	}
	return NoReason
}

// Note returns the text of a note; empty: there is none.
func (m *Market) Note(name string) string { return m.reference.notes.Get(name) }

// codeReference is the section of the reference data.
func (m *Market) codeReference(c *state.Codec) {
	r := &m.reference
	c.Values(&r.changes, &r.days, &r.halted)
	m.ref.CodeEntries(c)
	for i := 1; i < len(m.sessions.All); i++ {
		r.sessions[i].code(c)
	}
	r.operators.Code(c, MaxOperators, "operators")
	r.notes.Code(c, MaxNotes, "notes")
	m.operations.codeActions(c)
}

// hashReference takes that section into a rolling hash; ok is false if stop said so.
func (m *Market) hashReference(h uint64, stop func() bool) (_ uint64, ok bool) {
	r := &m.reference
	h = state.HashWords(h, r.changes, r.days, state.Flag(r.halted), r.operators.Sum, r.notes.Sum)
	for i := 1; i < len(m.sessions.All); i++ {
		h = r.sessions[i].hash(h)
	}
	return m.ref.HashEntries(m.operations.hashActions(h), stop)
}
