package book

import (
	"math"
	"slices"

	"exchange/book/internal/state"
)

// An operator can block a participant, and from cluster version 16 on can also freeze it. A block
// stops the participant's orders. A freeze stops its withdrawals and transfers too. The two are
// independent, so an operator who may only end a block cannot end a freeze.

// participantSet is a sorted list of participant numbers.
type participantSet []uint16

func (s participantSet) has(participant uint16) bool {
	_, found := slices.BinarySearch(s, participant)
	return found
}

func (s *participantSet) set(participant uint16, member bool) {
	switch at, found := slices.BinarySearch(*s, participant); {
	case member && !found:
		*s = slices.Insert(*s, at, participant)
	case found && !member:
		*s = slices.Delete(*s, at, at+1)
	}
}

// restrictions holds the blocked and the frozen participants.
type restrictions struct {
	blocked, frozen participantSet
	// restrictsAny is true if either set has a member, so that an order needs only one check.
	restrictsAny bool
}

// Blocked reports whether an operator has blocked a participant, so that its orders are rejected.
func (m *Market) Blocked(participant uint16) bool { return m.operations.blocked.has(participant) }

// Frozen reports whether an operator has frozen a participant, so that its orders, withdrawals and
// transfers are rejected.
func (a Accounts) Frozen(participant uint16) bool { return a.m.operations.frozen.has(participant) }

func (r *restrictions) stopsOrdersOf(participant uint16) bool {
	return r.blocked.has(participant) || r.frozen.has(participant)
}

// restrict begins or ends a block or a freeze, as the Code of an Operate command says. It ignores
// all other codes.
func (r *restrictions) restrict(code byte, participant uint16) {
	switch code {
	case OperateBlock, OperateUnblock:
		r.blocked.set(participant, code == OperateBlock)
	case OperateFreeze, OperateUnfreeze:
		r.frozen.set(participant, code == OperateFreeze)
	}
	r.restrictsAny = len(r.blocked)+len(r.frozen) != 0
}

// codeSet writes or reads one of the two sets.
func (r *restrictions) codeSet(c *state.Codec, s *participantSet, what string) {
	for i := range state.Each[uint16](c, len(*s), math.MaxUint16, what) {
		c.Values(state.Element(c, (*[]uint16)(s), i-1))
		if c.Reading {
			r.restrictsAny = true
		}
	}
}

func (r *restrictions) frozenSection() state.Section {
	return state.Section{Name: "frozen", Empty: len(r.frozen) == 0,
		Code: func(c *state.Codec) { r.codeSet(c, &r.frozen, "frozen participants") }}
}
