package book

import (
	"slices"
	"strings"

	"exchange/book/internal/clientid"
	"exchange/book/internal/state"
)

// Action is what an operator did.
type Action struct {
	// Number counts the actions from 1. Request is the command's InSeq.
	Number, Request uint64
	Time            int64 // ns since the Unix epoch
	Code            byte
	Done            bool // false: orders are still being ended, or an ActionNote has no Result yet
	Instrument      uint16
	Orders          int64 // that ended by it
	Operator, About ClientID
	// With the Code OperateNote these are the ActionNote's.
	Verb, Subject, Result string
	Refused               bool
}

// OperateNote is the Code of an Action that an ActionNote has put on record.
const OperateNote byte = 'N'

const (
	// actionsKept is how many actions each list has; before ReferenceBehaviour, fewActionsKept.
	actionsKept    = 4096
	fewActionsKept = 64
	// maxActionText is where a Subject and a Result are cut.
	maxActionText = 200
)

// ActionNote is the Record that puts an operator's action on record, if that is no Operate. A note
// without a Result can go before the action, so that it is on record whatever happens then. A
// later one with the same request, Operator and Verb completes it.
type ActionNote struct {
	Operator string `record:"operator"`
	Verb     string `record:"verb"`
	Subject  string `record:"subject"`
	Result   string `record:"result"`
	Refused  bool   `record:"refused"`
	Orders   int64  `record:"orders"`
}

func (r ActionNote) apply(m *Market) Reason {
	cut := func(text string, most int) string {
		return strings.Clone(strings.ToValidUTF8(text[:min(len(text), most)], ""))
	}
	operator, verb, request := MakeClientID(cut(r.Operator, ClientIDLen)), cut(r.Verb, ClientIDLen), m.cmd.InSeq
	a := m.operations.byRequest(request)
	if a == nil || a.Done || a.Code != OperateNote || a.Operator != operator || a.Verb != verb {
		a = m.operations.newAction(m.rules, m.counters.time, Action{Request: request, Code: OperateNote, Operator: operator, Verb: verb})
	}
	if r.Subject != "" {
		a.Subject = cut(r.Subject, m.operations.subjectRoom(m.rules, verb))
	}
	a.Result, a.Refused, a.Orders, a.Done = cut(r.Result, maxActionText), r.Refused, r.Orders, r.Result != ""
	return NoReason
}

// newAction puts an action on record, with its number and time.
func (o *operations) newAction(rules rulesVersion, now int64, a Action) *Action {
	kept := actionsKept
	if !rules.keepsLongAuditLog() {
		kept = fewActionsKept
	}
	o.count++
	a.Number, a.Time = o.count, now
	list := o.listFor(rules, a.Verb)
	*list = append((*list)[max(0, len(*list)+1-kept):], a)
	return &(*list)[len(*list)-1]
}

// Actions appends the last actions of operators, the oldest first.
func (m *Market) Actions(dst []Action) []Action { return m.operations.appendAll(dst) }

// ActionByRequest finds the last action of a request, which is not 0.
func (m *Market) ActionByRequest(request uint64) (Action, bool) {
	if a := m.operations.byRequest(request); a != nil {
		return *a, true
	}
	return Action{}, false
}

func (o *operations) byRequest(request uint64) (last *Action) {
	for _, list := range o.lists() {
		for i := len(list) - 1; i >= 0 && request != 0 && (last == nil || list[i].Number > last.Number); i-- {
			if list[i].Request == request {
				last = &list[i]
			}
		}
	}
	return last
}

// codeActions has the actions from ReferenceBehaviour on, codeFewActions those before it.
func (o *operations) codeActions(c *state.Codec) {
	for i := range state.Each[uint16](c, len(o.actions), int(min(actionsKept, o.count)), "actions of operators") {
		a := state.Element(c, &o.actions, i-1)
		a.code(c)
		c.Values(&a.Verb, &a.Subject, &a.Result, &a.Refused)
	}
	o.number(c)
}

func (a *Action) code(c *state.Codec) {
	c.Values(&a.Request, &a.Time, &a.Code, &a.Done, &a.Instrument, &a.Orders, &a.Operator, &a.About)
}

// number numbers the actions that were read.
func (o *operations) number(c *state.Codec) {
	for i := 0; c.Reading && i < len(o.actions); i++ {
		o.actions[i].Number = o.count - uint64(len(o.actions)-1-i)
	}
}

func (o *operations) hashActions(h uint64) uint64 {
	for _, list := range o.lists() {
		for i := range list {
			h = list[i].hash(h)
			if o.hasRoutine() { // without routine actions the numbers follow from the count
				h = state.HashWords(h, list[i].Number)
			}
		}
	}
	return h
}

func (a *Action) hash(h uint64) uint64 {
	h = clientid.Hash(clientid.Hash(state.HashTexts(h, a.Verb, a.Subject, a.Result), a.Operator.raw()), a.About.raw())
	return state.HashWords(h, a.Request, uint64(a.Time), uint64(a.Orders),
		uint64(a.Instrument)<<16|uint64(a.Code)<<8|state.Flag(a.Done)<<1|state.Flag(a.Refused))
}

func (o *operations) unblock(participant uint16) {
	o.blocked = slices.DeleteFunc(o.blocked, func(p uint16) bool { return p == participant })
}
