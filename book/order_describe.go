package book

import (
	"bytes"
	"strings"

	"exchange/book/internal/clientid"
	"exchange/book/internal/levels"
)

// Details returns the table of the orders' optional fields, for whoever writes their reports. It
// stays the same as long as the market.
func (m *Market) Details() *DetailsTable { return m.details }

// detailsInUse returns the lowest number of details that a report may have which can still be sent,
// or an order that can be asked about.
func (m *Market) detailsInUse() uint32 {
	lowest := m.opening.kept
	if !m.rules.keepsDetailsInUse() {
		return lowest
	}
	m.keepReports()
	for number := range m.sessions.All {
		if st := &m.delivery.periods[number]; m.sessions.All[number].NextOut > 1 || st.len() > 0 {
			lowest = min(lowest, st.oldestDetails)
		}
	}
	if m.past.Len() > 0 {
		lowest = min(lowest, m.past.Details())
	}
	return lowest
}

// The beginnings of the two Fields that mean something to the book.
const (
	// AccountField is that by which a MassCancel or a Status may select orders.
	AccountField = "1="
	// SideField marks a sale as short (5) or short exempt (6). See SaidSide.
	SideField = "54="
)

// noDetails is a session's number when the table had no room for what it said: the order that
// follows is refused.
const noDetails = ^uint32(0)

// describe keeps the optional fields of the session's next order. Its commands come before that
// order's, under the same connection; OneSide goes on with what the one before said.
func (m *Market) describe() {
	c, s := m.cmd, m.connection()
	if s == nil {
		return
	}
	t, goesOn := m.details, c.Flags&OneSide != 0
	key := append(t.key[:0], noDetailsKey[:]...)
	if goesOn {
		key = append(key, t.fields(s.Details)...)
	}
	t.key = clientid.Append(key, c.ClientID.raw())
	if c.OrigID[0] != 0 {
		t.key = clientid.Append(t.key, c.OrigID.raw())
	}
	switch {
	case m.details.isFullFor(m.rules, &m.sessions, c.Session) || s.Details == noDetails && goesOn || len(t.key) > detailsFixed+MaxFields:
		s.Details = noDetails
	case !t.has(s.Details, t.key): // most sessions say the same again
		s.Details = t.numberOfKey(t.renewBelow())
	}
}

// said returns the fields that the session has described with the command.
func (m *Market) said() []byte {
	if m.cmd.Conditions&Described == 0 {
		return nil
	}
	return m.details.fields(m.sessions.All[m.cmd.Session].Details)
}

// detailsReason returns the reject reason if the command's optional fields cannot be kept.
func (m *Market) detailsReason() Reason {
	c := m.cmd
	if !detailed(c) {
		return NoReason
	}
	switch full := m.details.isFullFor(m.rules, &m.sessions, c.Session); {
	case full && m.details.left() > 0:
		return ShareOfIDsFull
	case full, c.Conditions&Described != 0 && m.sessions.All[c.Session].Details == noDetails:
		return ClientIDsFull
	}
	return NoReason
}

// detailed reports whether an Enter has anything that only details say.
func detailed(c *Command) bool { return c.Conditions&Described != 0 || hasOwnDetails(c) }

// hasOwnDetails leaves out what Describe commands have said.
func hasOwnDetails(c *Command) bool {
	return c.Expire|c.Trail|c.MinQty|c.Display != 0 || c.SelfTrade != 0 || c.HasAddedFields()
}

// detailsOf returns the number of an Enter's optional fields.
func (m *Market) detailsOf(c *Command) uint32 {
	t := m.details
	if !detailed(c) {
		return 0
	} else if said := m.sessions.All[c.Session].Details; !hasOwnDetails(c) && t.ofToday(said) {
		return said
	}
	d := c.details()
	return t.number(&d, m.said())
}

// describeIncoming gives the event of a refused order its optional fields. To OUCH the
// event has something else there.
func (m *Market) describeIncoming(e *Event) {
	if m.cmd.Protocol != OUCH && !m.details.isFullFor(m.rules, &m.sessions, m.cmd.Session) {
		e.SetDetails(m.detailsOf(m.cmd))
	}
}

// ofOrder returns the details of an order, or none.
func (t *DetailsTable) ofOrder(orders *openOrders, slot uint32) (d Details) {
	if orders.order(slot).Marks&levels.HasTerms != 0 {
		d, _ = t.Get(orders.Terms(slot).Details)
	}
	return d
}

// redescribe brings an order's details up to date after a Replace: expire, trail and display are
// those that the order has, and each field that is sent again takes the place of the old one.
func (m *Market) redescribe(slot uint32) {
	said := m.said()
	if m.order(slot).Marks&levels.HasTerms == 0 && len(said) == 0 {
		return
	}
	t := m.orders.termsOf(slot)
	same := Details{Expire: t.Expire, Trail: t.Trail, Display: int64(t.Display)}
	m.details.key = same.appendTo(m.details.key[:0], said)
	if m.details.has(t.Details, m.details.key) {
		return // no field changes
	}
	d := m.details.ofOrder(&m.orders, slot)
	d.Expire, d.Trail, d.Display = t.Expire, t.Trail, int64(t.Display)
	if m.cmd.Says(SaidSide) && m.rules.replacesSideField() {
		d.Fields = withoutField(d.Fields, SideField)
	}
	d.Fields = withFields(d.Fields, string(said))
	t.Details = m.details.number(&d, nil)
}

// requestDetails returns the number of the fields that a request was described with, 0: none.
func (m *Market) requestDetails() uint32 {
	if m.cmd.Conditions&Described == 0 || !m.rules.echoesRequestDetails() {
		return 0
	}
	if number := m.sessions.All[m.cmd.Session].Details; number != noDetails {
		return number
	}
	return 0
}

// describeAnswer gives an answer that is no report of an order the fields of its request.
func (m *Market) describeAnswer(e *Event) {
	if number := m.requestDetails(); number != 0 {
		e.SetDetails(number)
	}
}

// fieldsOfOrder returns the Fields of an open order, as they lie in the table.
func (t *DetailsTable) fieldsOfOrder(orders *openOrders, slot uint32) []byte {
	if orders.order(slot).Marks&levels.HasTerms == 0 {
		return nil
	}
	return t.fields(orders.Terms(slot).Details)
}

// selectsAccount reports whether a request for many orders has an account in OrigID.
func (c *Command) selectsAccount(rules rulesVersion) bool {
	return c.OrigID[0] != 0 && rules.selectsByAccount()
}

// hasAccount reports whether the AccountField among some fields has a value.
func hasAccount(fields []byte, account *ClientID) bool {
	var room [len(AccountField) + ClientIDLen + 1]byte
	field := append(append(append(room[:0], AccountField...), clientid.Bytes(account.raw())...), FieldEnd)
	return hasFields(fields, field)
}

// hasFields reports whether each of some fields is among all.
func hasFields(all, some []byte) bool {
	for rest := all; len(some) > 0; {
		if len(rest) == 0 {
			return false
		}
		var have []byte
		have, rest, _ = bytes.Cut(rest, []byte{FieldEnd})
		if want, others, _ := bytes.Cut(some, []byte{FieldEnd}); bytes.Equal(have, want) {
			rest, some = all, others
		}
	}
	return true
}

// withoutField returns the fields without the first one that has a beginning.
func withoutField(fields, beginning string) string {
	at := 0
	for field := range strings.SplitAfterSeq(fields, string(rune(FieldEnd))) {
		if strings.HasPrefix(field, beginning) {
			return fields[:at] + fields[at+len(field):]
		}
		at += len(field)
	}
	return fields
}
