package book

// guardsPastIDs reports whether a client order id of an earlier day finds only an order of the
// request's account, and is not enough to change an order (day_past_requests.go).
func (rules rulesVersion) guardsPastIDs() bool { return rules >= contractsBehaviour }

// beginsOUCHSessionsAfresh reports whether a reset forgets an OUCH account's earlier UserRefNums,
// and whether it sets the flag closeUnreported.
func (rules rulesVersion) beginsOUCHSessionsAfresh() bool { return rules >= contractsBehaviour }
