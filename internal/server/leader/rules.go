package leader

import "exchange/book"

// watchRules raises the cluster version when all replicas support a newer one. It also updates the
// bounds and the schedule from the replicas' configuration files. It runs at most once in dayEvery.
func (l *Leader) watchRules(now int64) {
	if now-l.day.looked < dayEvery {
		return
	}
	l.day.looked = now
	if l.r.Peers() == nil {
		l.watchPlan()
	} else if known := l.r.Peers().KnownByAll(); known > l.r.Market().Behaviour() {
		l.r.Log.Info().Int("behaviour",
			known).Msg("all replicas support a newer cluster version; it takes effect")
		l.queue = append(l.queue, l.raiseRules(byte(known)))
		l.watchBounds(known)
		// Run again as soon as the new version is in effect, to propose the schedule.
		l.asked = l.r.Market().Index() + uint64(len(l.queue))
		l.day.looked = 0
	} else {
		l.watchBounds(l.r.Market().Behaviour())
		l.watchPlan()
	}
}

// raiseRules returns the command that raises the cluster version to version.
func (l *Leader) raiseRules(version byte) book.Command {
	return book.Command{Kind: book.RaiseBehaviour, Code: version, ClientID: book.MakeClientID(l.r.MarketSession())}
}

// requireBuyingPower queues the record that makes all orders need buying power, if the leader's
// file has funds.require_cover and the market does not. It reports whether it has queued the
// record. A new leader accepts orders only after that record is applied. Before
// book.IsolationBehaviour, requireBuyingPower only logs a warning.
func (l *Leader) requireBuyingPower() bool {
	m := l.r.Market()
	if !l.r.Config.Funds.RequireCover || book.AccountsOf(m).CoverRequired() {
		return false
	} else if m.Behaviour() < book.IsolationBehaviour {
		l.warnOfBuyingPower("participants that are not pre-funded trade without a check of buying power")
		return false
	}
	l.queue, _ = m.AppendRecord(l.queue, book.CoverRule{Required: true}, 0) // this version supports the record
	l.asked = m.Index() + uint64(len(l.queue))
	return true
}
