package leader

import "exchange/book"

// watchRules raises the rules version when all replicas know a newer one, and keeps the bounds and
// the schedule as the replicas' files say.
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
		l.asked, l.day.looked = l.r.Market().Index()+uint64(len(l.queue)), 0 // the schedule follows at once
	} else {
		l.watchBounds(l.r.Market().Behaviour())
		l.watchPlan()
	}
}

// raiseRules returns the command that brings a rules version into effect.
func (l *Leader) raiseRules(version byte) book.Command {
	return book.Command{Kind: book.RaiseBehaviour, Code: version, ClientID: book.MakeClientID(l.r.MarketSession())}
}

// requiresCover proposes the rule for cover if the leader's file has it and the market does not,
// and reports whether it did. The gateways of a new leader open only afterwards.
func (l *Leader) requiresCover() bool {
	m := l.r.Market()
	if !l.r.Config.Funds.RequireCover || book.AccountsOf(m).CoverRequired() {
		return false
	} else if m.Behaviour() < book.IsolationBehaviour {
		l.warnOfCover("participants that are not pre-funded trade without a check of buying power")
		return false
	}
	l.queue, _ = m.AppendRecord(l.queue, book.CoverRule{Required: true}, 0) // the rules have it
	l.asked = m.Index() + uint64(len(l.queue))
	return true
}
