package book

// Matching knows no protocol. Where the protocols need different behaviour, it asks for a trait of
// the session or the request. This file alone says which protocol has which.

// traitSet is a set of traits, as bits.
type traitSet uint8

const (
	// reportsRested: the owner gets a report when its order comes to rest after other events.
	reportsRested traitSet = 1 << iota
	// reportsRefreshed: the owner gets a report of each new peak of an iceberg.
	reportsRefreshed
	// reportsDecrement and reportsCancelOldest: the report of that self-trade prevention has the
	// price and quantity that would have traded.
	reportsDecrement
	reportsCancelOldest
	// countsPrevented: a replacement's total includes what self-trade prevention has taken off.
	countsPrevented
	// reusesRefusedID: the client may send a refused order again under the same client id.
	reusesRefusedID
	// ordersByFunds: a market order may have funds in place of a quantity. It then skips the
	// all-or-none orders.
	ordersByFunds
)

func traitsOf(p Protocol, rules rulesVersion) traitSet {
	switch {
	case p == Web:
		return reportsRested | reusesRefusedID | ordersByFunds
	case p != OUCH:
		return 0
	case !rules.followsOUCHSpec():
		return reportsRefreshed | reportsDecrement
	}
	return reportsRefreshed | reportsDecrement | reportsCancelOldest | countsPrevented
}

// has reports whether a session has a trait.
func (m *Market) has(session uint16, t traitSet) bool {
	return traitsOf(Protocol(m.sessions.All[session].Protocol), m.rules)&t != 0
}

// has reports whether a request has a trait.
func (c *Command) has(rules rulesVersion, t traitSet) bool { return traitsOf(c.Protocol, rules)&t != 0 }
