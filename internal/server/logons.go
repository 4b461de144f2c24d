package server

import "exchange/book"

// logonsVersion changes whenever the sessions, accounts or operators of a market do.
type logonsVersion struct{ sessions int }

func logonsVersionOf(m *book.Market) logonsVersion { return logonsVersion{m.NumSessions()} }

// followLogons lets those log on whom the applied state admits. The loop's.
func (r *Replica) followLogons() {
	r.logonsAt = logonsVersionOf(r.market)
	r.entry.Directory().FollowLogons(r.market)
}
