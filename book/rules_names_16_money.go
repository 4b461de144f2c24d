package book

// freezesAccounts reports whether an operator can freeze a participant (operator_freeze.go).
func (rules rulesVersion) freezesAccounts() bool { return rules >= MakersBehaviour }

// keepsFeesWithinFunds reports whether a buy for an amount of money never costs more than that
// amount. In earlier versions, the fees that are rounded up for each fill can exceed it.
func (rules rulesVersion) keepsFeesWithinFunds() bool { return rules >= MakersBehaviour }
