package leader

import (
	"slices"

	"exchange/book"
	"exchange/internal/cli/shell"
)

// watchVersion raises the cluster version when all replicas support a newer one. It also updates
// the market's limits on orders and client order ids, and its schedule, from the replicas'
// configuration files. It runs at most once in the interval dayEvery. l.day.looked is the time of
// its last run, and clearing that field allows the next run at once.
func (l *Leader) watchVersion(now int64) {
	if now-l.day.looked < dayEvery {
		return
	}
	l.day.looked = now
	l.warnOfUncovered()
	if l.r.Peers() == nil {
		l.watchPlan()
	} else if known := l.r.Peers().KnownByAll(); known > l.r.Market().ClusterVersion() {
		l.r.Log.Info().Int("behaviour",
			known).Msg("all replicas support a newer cluster version; it takes effect")
		l.queue = append(l.queue, l.Raise(known))
		// The limits and the schedule are left to the next run. Let that run happen as soon as the
		// queued commands are applied: Leader.Tend waits for the index l.asked, and clearing
		// l.day.looked skips the usual pause.
		l.asked = l.r.Market().Index() + uint64(len(l.queue))
		l.day.looked = 0
	} else {
		l.watchBounds()
		l.watchPlan()
	}
}

// warnOfUncovered names each participant once whose orders are refused for lack of cover. The
// rejects of OUCH and REST have no room to say what the operator can do.
func (l *Leader) warnOfUncovered() {
	m := l.r.Market()
	refused := book.AccountsOf(m).Refused()
	for _, participant := range refused {
		if _, named := slices.BinarySearch(l.uncovered, participant); !named {
			name := m.Participant(participant)
			l.r.Log.Warn().Msgf("orders of %s are refused, because it has no deposit; book one, or let it trade on "+
				"credit with exchange admin participant change --without-cover %s", name, shell.Arguments(name))
		}
	}
	l.uncovered = refused
}

// Raise returns the command that raises the cluster version to version.
func (l *Leader) Raise(version int) book.Command {
	return book.Command{Kind: book.RaiseBehaviour, Code: byte(version), ClientID: book.MakeClientID(l.r.MarketSession())}
}

// requireBuyingPower queues the change that makes orders need cover in all instruments, if the
// leader's file has funds.require_cover and the market does not require it yet. It reports
// whether it has queued the change. A new leader accepts orders only after that change is applied.
func (l *Leader) requireBuyingPower() bool {
	m := l.r.Market()
	if !l.r.Config.Funds.RequireCover || book.AccountsOf(m).CoverRequired() {
		return false
	}
	// The error can be ignored, because a CoverRule always fits.
	l.queue, _ = m.AppendRecord(l.queue, book.CoverRule{Required: true}, 0)
	l.asked = m.Index() + uint64(len(l.queue))
	return true
}
