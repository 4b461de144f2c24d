package book

import "exchange/book/internal/state"

// This file has the code that only older cluster versions use, because their tables are smaller.
// The rule in parentheses ends the use of each function:
//
//	earlierBounds   versions 1 and 2 (hasHigherBounds)
//	codeFewActions  versions 4 to 11 (keepsLongAuditLog)

// earlierBounds returns the bounds for cluster versions 1 and 2. Each bound is lowered to its value
// in l.Earlier, if that value is set.
func (l Limits) earlierBounds() Bounds {
	lower := func(bound, earlier int) int {
		if earlier > 0 {
			return min(bound, earlier)
		}
		return bound
	}
	b, e := l.Bounds(), l.Earlier
	return Bounds{lower(b.Orders, e.Orders), lower(b.ClientIDs, e.ClientIDs), lower(b.PriceNodes, e.PriceNodes)}
}

func (o *operations) codeFewActions(c *state.Codec) {
	for i := range state.Each[uint8](c, len(o.actions), int(min(fewActionsKept, o.count)), "actions of operators") {
		state.Element(c, &o.actions, i-1).code(c)
	}
	o.number(c)
}
