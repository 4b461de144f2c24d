package book

// trustsPastMassCancelIDs reports whether a resent mass cancel of an earlier day is always answered
// with its first report. Earlier versions execute it again if the session may have an order of
// today.
func (v clusterVersion) trustsPastMassCancelIDs() bool { return v >= EquityVersion }
