package metrics

import "exchange/internal/replicaapi"

// bridgeMetrics returns the lag of each NATS stream.
func bridgeMetrics(streams []replicaapi.BridgeStatus) (all []metric) {
	for _, s := range streams {
		all = append(all, gauge("exchange_bridge_lag_seconds",
			"How far a NATS stream is behind the market. Without a bridge it grows, even if nobody trades.",
			s.Lag.Seconds(), "stream", s.Stream))
	}
	return all
}
