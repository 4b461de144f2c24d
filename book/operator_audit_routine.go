package book

import (
	"cmp"
	"slices"

	"exchange/book/internal/state"
)

// A back office books transfers and signs up customers all day. From cluster version 15 on, each of
// these two kinds of routine action has its own list in the audit log. So routine actions cannot
// push a halt or a trade cancel out of the log. The actions of all lists share one sequence of
// numbers.
//
// From cluster version 16 on, a further list has the single changes of an action such as apply,
// which may change thousands of entries.

const (
	routineTransfers = iota
	routineSignUps
	routineKinds
)

// maxTransferSubject is the maximum length of a transfer's Subject, in bytes. It is enough for two
// participant names, a currency, an amount and the longest transfer id.
const maxTransferSubject = 400

// listFor returns the list of the audit log that stores the actions of one kind. The argument verb
// names that kind, such as "deposit".
func (o *operations) listFor(rules clusterVersion, verb string) *[]Action {
	if !rules.keepsRoutineApart() {
		return &o.actions
	}
	if changesEntry(verb) && rules.keepsEntryChangesApart() {
		return &o.changes
	}
	switch verb {
	case "deposit", "withdraw", "transfer":
		return &o.routine[routineTransfers]
	case "participant add", "key add", "key remove":
		return &o.routine[routineSignUps]
	}
	return &o.actions
}

// changesEntry reports whether a verb names one change that is part of another action.
func changesEntry(verb string) bool {
	op := Op(verb)
	return op == OpAdd || op == OpChange || op == OpRemove
}

// subjectRoom returns the maximum length of the Subject for an action with the given verb.
func (o *operations) subjectRoom(rules clusterVersion, verb string) int {
	if o.listFor(rules, verb) == &o.routine[routineTransfers] {
		return maxTransferSubject
	}
	return maxActionText
}

func (o *operations) lists() [2 + routineKinds][]Action {
	return [...][]Action{o.changes, o.actions, o.routine[routineTransfers], o.routine[routineSignUps]}
}

// appendAll appends the actions of all lists to dst, sorted by Number.
func (o *operations) appendAll(dst []Action) []Action {
	lists := o.lists()
	dst = slices.Grow(dst, len(lists[0])+len(lists[1])+len(lists[2])+len(lists[3]))
	for {
		var oldest *[]Action
		for i := range lists {
			if len(lists[i]) > 0 && (oldest == nil || lists[i][0].Number < (*oldest)[0].Number) {
				oldest = &lists[i]
			}
		}
		if oldest == nil {
			return dst
		}
		dst = append(dst, (*oldest)[0])
		*oldest = (*oldest)[1:]
	}
}

// byNumber returns the action with the given Number, or nil if the audit log has already dropped
// it.
func (o *operations) byNumber(number uint64) *Action {
	for _, list := range o.lists() {
		at, found := slices.BinarySearchFunc(list, number, func(a Action, n uint64) int {
			return cmp.Compare(a.Number, n)
		})
		if found {
			return &list[at]
		}
	}
	return nil
}

func (o *operations) hasRoutine() bool {
	return len(o.routine[routineTransfers])+len(o.routine[routineSignUps])+len(o.changes) > 0
}

// routineSection returns the snapshot section with the audit log's routine actions, which are
// transfers and sign-ups. The section also stores the Number of every other action, because those
// numbers are not consecutive. The section is not hashed, because hashActions covers the same data.
func (o *operations) routineSection() state.Section {
	return state.Section{Name: "routine actions", Empty: !o.hasRoutine(), Large: true, Code: func(c *state.Codec) {
		for i := range o.actions {
			state.Value(c, &o.actions[i].Number)
		}
		for kind := range o.routine {
			codeSeparateActions(c, &o.routine[kind])
		}
	}}
}

// changesSection is like routineSection, for the audit log's single changes of reference data.
func (o *operations) changesSection() state.Section {
	return state.Section{Name: "entry changes", Empty: len(o.changes) == 0, Large: true,
		Code: func(c *state.Codec) { codeSeparateActions(c, &o.changes) }}
}

func codeSeparateActions(c *state.Codec, list *[]Action) {
	for i := range state.Each[uint16](c, len(*list), actionsKept, "routine actions") {
		a := state.Element(c, list, i-1)
		a.code(c)
		c.Values(&a.Number, &a.Verb, &a.Result, &a.Refused)
		c.LongText(&a.Subject)
	}
}
