package metrics

import "exchange/internal/replicaapi"

// feedMetrics returns the metrics of this replica's market data.
func feedMetrics(s *replicaapi.Status, f replicaapi.FeedStatus) []metric {
	return []metric{
		gauge("exchange_feed_number", "Number of the feed's last message.", s.FeedNumber),
		gauge("exchange_feed_first_kept", "Lowest feed number that is kept.", f.First),
		gauge("exchange_feed_differing_replicas",
			"Replicas whose feed was seen to differ from this one's: an alarm from 1.", len(f.Differ)),
		gauge("exchange_feed_equal_at", "Highest feed number at which all replicas that answered had the same messages.",
			f.EqualAt),
		flag("exchange_feed_fault", "1: books cannot be built from the feed: an alarm.", f.SnapshotFault != ""),
		gauge("exchange_feed_connections", "Clients of the feed over SoupBinTCP.", f.Connections),
		counter("exchange_feed_line_packets_total", "MoldUDP64 packets of this replica's line.", f.LinePackets),
		counter("exchange_feed_line_errors_total", "MoldUDP64 packets that could not be sent.", f.LineErrors),
		counter("exchange_feed_line_skipped_total", "Messages that the MoldUDP64 line skipped because they were no longer kept.",
			f.LineSkipped),
		counter("exchange_feed_line_unheard_total", "Messages that were not sent because no receiver was listening.",
			f.LineUnheard),
		counter("exchange_feed_requests_total", "Requests for lost messages.", f.RequestsReceived),
		counter("exchange_feed_requests_answered_total", "Requests for lost messages that were answered.",
			f.RequestsAnswered),
		gauge("exchange_feed_snapshot_next", "Lowest feed number at which a snapshot continues; 0: no "+
			"snapshot is available.",
			f.SnapshotNext),
		counter("exchange_feed_snapshots_total", "GLIMPSE snapshots sent completely.", f.SnapshotsSent),
		counter("exchange_feed_snapshots_refused_total", "GLIMPSE snapshots refused.", f.SnapshotsRefused),
	}
}
