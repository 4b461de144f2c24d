package book

import (
	"fmt"
	"slices"
	"strconv"

	"exchange/internal/fixedpoint"
)

// An operator can set aside a command that crashes the replicas when they execute it, so that it is
// never executed. These ordinary commands take its place in the log, so a replay needs no special
// case:
//
//  1. A halt of the whole market.
//  2. The operator's ActionNote, for the audit log.
//  3. For a client's request, the same command with the Reason SetAsideByOperator, as if a gateway
//     had rejected it. This consumes the inbound sequence number, and sends the reject.

// SetAsideVerb is the Verb of the ActionNote that SetAside adds to the audit log.
const SetAsideVerb = "set-aside"

// SetAside takes the commands of the next log entry, and returns a copy in which commands[at] is
// replaced. In its place come a halt of the market, the audit note, and a reject if the command is
// a client's request that needs one. If a later command is a TradingAction, a second halt comes at
// the end. SetAside changes neither the market nor its arguments. Before cluster version 12, the
// result has no note, because the audit log cannot store it.
func (m *Market) SetAside(commands []Command, at int, note ActionNote) ([]Command, error) {
	c := commands[at]
	instead := m.ref.appendHalt(m.version, nil)
	note.Verb = SetAsideVerb
	if m.version.hasActionNotes() {
		var err error
		if instead, err = m.AppendRecord(instead, note, 0); err != nil {
			return nil, err
		}
	}
	if refused, is := refusalOf(c); is {
		instead = append(instead, refused)
	}
	amended := slices.Concat(commands[:at], instead, commands[at+1:])
	if slices.ContainsFunc(commands[at+1:], func(c Command) bool { return c.Kind == TradingAction }) {
		amended = m.ref.appendHalt(m.version, amended)
	}
	for i := range amended {
		if amended[i].Time == 0 {
			amended[i].Time = c.Time
		}
	}
	return amended, nil
}

// appendHalt appends the commands that halt every instrument.
func (ref *catalog) appendHalt(rules clusterVersion, dst []Command) []Command {
	if rules.haltsWholeMarket() {
		return append(dst, Command{Kind: TradingAction, Code: StateHalted})
	}
	return ref.appendHaltOfEach(dst)
}

// refusalOf returns the command that rejects the request c. It returns false if no reject can or
// need be sent, for example because c does not come from a client. A reject may itself crash the
// replicas and be set aside. The next reject then repeats fewer fields of the request, so that it
// is less likely to crash.
func refusalOf(c Command) (_ Command, is bool) {
	again := c.Reason == SetAsideByOperator
	c.Reason = SetAsideByOperator
	switch {
	case c.Session == 0 || !fromConnection(c.Kind):
		return c, false
	case c.Protocol == OUCH && (c.Kind == Cancel || c.Kind == Reduce):
		c.Kind, c.Code, c.Qty = Cancel, 0, 0 // OUCH has no reject for a decrease, so reject it as a full cancel.
		return c, !again
	case c.Protocol == OUCH:
		// In OUCH, the reject of a Replace would cancel the order. So a rejected mass cancel stands
		// in for the request. It has the request's UserRefNum, but names no order.
		numbered := Command{Kind: SessionMessage, Protocol: OUCH, Code: OUCHMassCancel, Reason: c.Reason, Session: c.Session,
			Epoch: c.Epoch, InSeq: c.InSeq, ClientID: c.ClientID}
		if c.Kind == Enter && !again {
			return c, true
		}
		return numbered, c.InSeq != 0 && c.ClientID.Number() != 0 && !(again && c.Kind == SessionMessage)
	case c.Kind != SessionMessage && c.Kind != CaptureTrades && !again:
		return c, true
	}
	return sessionReject(&c, SetAsideByOperator), c.Protocol != Web && c.InSeq != 0
}

// fromConnection reports whether commands of this kind are requests from a client that is logged
// on.
func fromConnection(kind CommandKind) bool {
	switch kind {
	case Enter, Cancel, Replace, Reduce, MassCancel, Status, SessionMessage, CaptureTrades, MassQuote:
		return true
	}
	return false
}

// otherRejectReason is the value 99 (Other) of the FIX field SessionRejectReason (373).
const otherRejectReason Reason = 99

// sessionReject returns the command that answers c with a session-level FIX Reject.
func sessionReject(c *Command, why Reason) Command {
	reject := Command{Kind: SessionMessage, Protocol: c.Protocol, Code: MsgReject, Reason: otherRejectReason,
		Session: c.Session, Epoch: c.Epoch, InSeq: c.InSeq}
	if c.Kind == SessionMessage {
		reject.SkipTo(c.skipsTo()) // If c is a gap fill, the reject still skips its sequence numbers.
	}
	reject.setText([]byte(why.String()))
	return reject
}

// Explain describes a command of the next log entry for an operator: what the command asks for, and
// who sent it. The text never contains a password, or the fields of a Record (a change of reference
// data or settings).
func (m *Market) Explain(c *Command) string {
	switch {
	case c.Session != 0 && int(c.Session) <= m.NumSessions() && c.Kind != Gateway:
		s := m.Session(c.Session)
		way := map[Protocol]string{FIX: "FIX session " + s.Name, OUCH: "OUCH account " + s.Name, Web: "REST"}
		return fmt.Sprintf("%s of participant %s (%s)",
			m.ref.explainRequest(c), m.Participant(s.Participant), way[s.Protocol])
	case c.Kind == Operate:
		return fmt.Sprintf("an action of operator %q on %q", c.ClientID.Text(), c.OrigID.Text())
	case c.Kind == RecordPart && c.Code != 0 && int(c.Code) < len(recordKinds):
		return fmt.Sprintf("a record %s %s", recordKinds[c.Code].typ.Name(), m.operations.explainAuthor())
	case c.Kind == Tick && len(m.matching.busy) > 0:
		return "the leader's own command tick, which goes on with " + m.explainBacklog(m.ref.Current(m.matching.busy[0]))
	case c.Kind == Tick, c.Kind == CallTimer, c.Kind == Gateway, c.Kind == SetPhase && c.phasePoint().at != 0:
		return fmt.Sprintf("the leader's own command %v%s", c.Kind, m.ref.explainInstrument(c))
	}
	return fmt.Sprintf("the command %v%s %s", c.Kind, m.ref.explainInstrument(c), m.operations.explainAuthor())
}

// explainBacklog describes the order or request that an instrument with unfinished matching
// processes next.
func (m *Market) explainBacklog(number uint16) string {
	name := m.InstrumentEntry(number).Name
	if slot := m.orders.firstQueued(number); slot != 0 {
		o := m.order(slot)
		return fmt.Sprintf("order %d of participant %s in %s", o.ID, m.Participant(m.Session(o.Session).Participant), name)
	}
	if r := m.venue.of[number].backlog.line.first; r != nil {
		return m.Explain(&r.Command)
	}
	return "the stops and all-or-none orders of " + name
}

// explainAuthor describes who probably sent a command that does not name its sender. If the newest
// action in the audit log is an ActionNote without a result yet, the command is probably part of
// that action, so explainAuthor names the action's operator.
func (o *operations) explainAuthor() string {
	a := o.byNumber(o.count)
	for a != nil && changesEntry(a.Verb) {
		a = o.byNumber(a.Number - 1)
	}
	if a != nil && !a.Done && a.Code == OperateNote {
		return fmt.Sprintf("while operator %q asks for %s", a.Operator.Text(), a.Verb)
	}
	return "of an operator or the leader"
}

func (ref *catalog) explainInstrument(c *Command) string {
	if !ref.Has(c.Instrument) {
		return ""
	}
	return " in " + ref.entry(c.Instrument).Name
}

func (ref *catalog) explainRequest(c *Command) string {
	id := func(id *ClientID) string {
		if c.Protocol == OUCH {
			return fmt.Sprint("with UserRefNum ", id.Number())
		}
		return strconv.Quote(id.Text())
	}
	switch c.Kind {
	case Enter:
		return fmt.Sprintf("the order %s to %v%s", id(&c.ClientID), c.Side, ref.explainTerms(c))
	case Cancel, Replace, Reduce:
		if c.namesByOrderID() {
			return fmt.Sprintf("a request to %v the order with the order id %d", c.Kind, c.OrderID())
		}
		return fmt.Sprintf("a request to %v the order %s", c.Kind, id(&c.OrigID))
	}
	return fmt.Sprintf("the command %v%s", c.Kind, ref.explainInstrument(c))
}

// explainTerms describes the quantity, the instrument and the limit price of a new order.
func (ref *catalog) explainTerms(c *Command) string {
	if !ref.Has(c.Instrument) {
		return ""
	}
	in := ref.entry(c.Instrument)
	terms := fmt.Sprintf(" %s %s", fixedpoint.Format(c.Qty*in.Lot, in.Decimals.Quantity(), 0), in.Name)
	if c.Price != 0 && c.Type != Budget {
		terms += " at " + fixedpoint.Format(c.Price*in.Tick, in.Decimals.Price(), min(in.Decimals.Price(), 2))
	}
	return terms
}
