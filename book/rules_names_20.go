package book

// This file lists what cluster version 20 has changed, in the same way as rules_names.go.

// requiresCover reports whether an order needs cover wherever a currency is kept in balances, and
// whether open orders end when they lose their cover (order_cover.go).
func (rules rulesVersion) requiresCover() bool { return rules >= SafeBehaviour }

// paysRebatesFromFees reports whether a trade's rebate is limited to the fee of its other side. In
// earlier versions, the participant that collects the fees pays the difference from its balance.
func (rules rulesVersion) paysRebatesFromFees() bool { return rules >= SafeBehaviour }
