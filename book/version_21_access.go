package book

// remembersWebRequests reports whether the market remembers a REST session's resets of its
// protection and its refused amendments, so that a copy of such a request undoes no later event.
func (v clusterVersion) remembersWebRequests() bool { return v >= EquityVersion }
