package metrics

import (
	"slices"

	"exchange/book"
	"exchange/internal/gateway/admission"
	"exchange/internal/replicaapi"
	"exchange/internal/state"
)

// marketMetrics returns the counts of the state machine, which are equal on all replicas after the
// same command.
func marketMetrics(s *replicaapi.Status) []metric {
	return append(slices.Concat(phaseMetrics(s.Phases), fundsMetrics(s), busyMetrics(s.Busy), backlogMetrics(s.Backlogs)),
		counter("exchange_orders_total", "Orders accepted.", s.Orders),
		counter("exchange_trades_total", "Trades.", s.Trades),
		counter("exchange_traded_lots_total", "Lots traded.", s.Volume),
		gauge("exchange_open_orders", "Orders that are open.", s.Resting),
		gauge("exchange_sessions", "FIX sessions and OUCH accounts known.", s.Sessions),
		gauge("exchange_sessions_connected", "FIX sessions and OUCH accounts that are connected.", s.Connected),
	)
}

// fundsMetrics returns the number of currencies whose balances exceed their deposits less
// withdrawals, and one metric for each of those currencies.
func fundsMetrics(s *replicaapi.Status) []metric {
	all := []metric{gauge("exchange_unbacked_currencies",
		"Currencies whose balances exceed their deposits less withdrawals.", len(s.Unbacked))}
	for _, u := range s.Unbacked {
		all = append(all, gauge("exchange_currency_unbacked", "1 for each currency whose balances exceed its "+
			"deposits less withdrawals.", 1, "currency",
			u.Currency))
	}
	return all
}

// busyMetrics returns the number of instruments that have postponed matching work, for example for
// a large order. It adds one metric for each of the longest queues of such work, and for each
// participant whose work is deferred.
func busyMetrics(b replicaapi.BusyStatus) []metric {
	all := []metric{gauge("exchange_busy_instruments",
		"Instruments that are matching a large order in steps. Their other orders may wait.", b.Instruments)}
	for _, in := range b.Longest {
		all = append(all, gauge("exchange_busy_instrument_queue",
			"Stops, orders and requests that wait in a busy instrument. The label participant "+
				"says whose orders are being matched.",
			in.Queued, "symbol", in.Symbol, "participant", in.Participant))
	}
	for _, name := range b.Deferred {
		all = append(all, gauge("exchange_participant_deferred",
			"1 at the leader for each participant whose large order is deferred by fair scheduling, because "+
				"the participant has used its share of the matching time.", 1, "participant", name))
	}
	return all
}

// backlogMetrics returns one metric for each participant whose requests wait at this replica.
func backlogMetrics(backlogs []replicaapi.Backlog) (all []metric) {
	for _, b := range backlogs {
		all = append(all, gauge("exchange_backlog_seconds",
			"How long a participant has had requests waiting at this replica, without a break. Only the ten "+
				"longest backlogs of at least a second are shown.", b.Lasted.Seconds(), "participant", b.Participant))
	}
	return all
}

// rejectionMetrics returns a counter for each reject reason that has occurred.
func rejectionMetrics(r *state.Rejections) (all []metric) {
	for reason := range r.Orders {
		for request, n := range map[string]uint64{"order": r.Orders[reason].Load(),
			"change": r.Changes[reason].Load()} {
			if n > 0 {
				all = append(all, counter("exchange_rejections_total",
					"New orders, and cancels and replacements (change), that were refused, by reason.", n,
					"request", request, "reason", book.Reason(reason).String()))
			}
		}
	}
	return all
}

// portMetrics returns the open connections, refused connections and failed logons by kind of port.
func (r *Replica) portMetrics() (all []metric) {
	fix, ouch := r.Entry.Refused()
	fixLogons, ouchLogons := r.Entry.FailedLogons()
	fixOpen, ouchOpen := r.Entry.Connections()
	for _, p := range []struct {
		name          string
		refused, open uint64
	}{
		{"fix", fix, uint64(fixOpen)}, {"ouch", ouch, uint64(ouchOpen)}, portCounts("itch", r.Ports.Limits.ITCH),
		portCounts("glimpse", r.Ports.Limits.Glimpse), portCounts("http", r.Ports.Limits.HTTP),
	} {
		all = append(all, counter("exchange_refused_connections_total",
			"Connections refused because a limit was reached, by port.", p.refused, "port", p.name),
			gauge("exchange_connections", "Open connections, by port.", p.open, "port", p.name))
	}
	for port, failed := range map[string]uint64{"fix": fixLogons, "ouch": ouchLogons} {
		all = append(all, counter("exchange_failed_logons_total",
			"Logons with an unknown account or wrong credentials, by port.", failed, "port", port))
	}
	return all
}

func portCounts(port string, d *admission.Door) (p struct {
	name          string
	refused, open uint64
}) {
	p.name, p.refused, p.open = port, d.Refused(), uint64(d.Connections())
	return p
}

// limitMetrics returns the configured limits of tables, queues and connections, and how much of
// each is used. It leaves out the stores in which new data replaces the oldest data, such as the
// feed store, because they are full on every busy day.
func (r *Replica) limitMetrics(s *replicaapi.Status, webClients int) (all []metric) {
	fix, ouch := r.Entry.Connections()
	most := r.Config.Limits
	type limit struct {
		name       string
		used, most int
	}
	limits := []limit{
		{"limits.orders", s.Resting, s.OrdersLimit},
		{"limits.client_ids", s.ClientIDs, s.ClientIDsLimit},
		{"journal.ids_on_disk", s.ClientIDsOnDisk, r.Config.Journal.IDsOnDisk},
		{"limits.inbox_commands", s.InboxWaiting, most.InboxCommands},
		{"limits.log_bytes", int(s.LogUsed), most.LogBytes},
		{"gateway.max_connections of fix", fix, r.Config.Gateway.MaxConnections},
		{"gateway.max_connections of ouch", ouch, r.Config.Gateway.MaxConnections},
		{"feed.max_connections", r.Ports.Limits.ITCH.Connections(), r.Config.Feed.MaxConnection},
		{"feed.max_snapshots", r.Ports.Limits.Glimpse.Connections(), r.Config.Feed.MaxSnapshots},
		{"web.max_connections", webClients, r.Config.Web.MaxConnections},
	}
	for _, u := range s.Limits {
		limits = append(limits, limit{u.Name, u.Used, u.Most})
	}
	for _, l := range limits {
		if l.most > 0 {
			all = append(all, gauge("exchange_limit", "Limits, by the name of the setting, share or table.", l.most,
				"limit", l.name),
				gauge("exchange_limit_used", "How much of each limit is used.", l.used, "limit", l.name))
		}
	}
	return all
}

func phaseMetrics(p replicaapi.PhasesStatus) []metric {
	all := []metric{gauge("exchange_calls_needing_operator",
		"Instruments whose auction price is outside the wide price band: only an operator can end "+
			"their call phase.", p.NeedOperator)}
	for _, name := range replicaapi.PhaseNames {
		all = append(all, gauge("exchange_instruments", "Listed instruments, by phase.", p.Instruments[name], "phase", name))
	}
	return all
}
