package book

// booksCredit reports whether a participant that trades on credit has balances, which may be
// negative (ledger_credit.go). Before that, its trades change only Supply.Unfunded.
func (v clusterVersion) booksCredit() bool { return v >= EquityVersion }
