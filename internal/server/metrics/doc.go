// Package metrics has a replica's figures: for Prometheus at /metrics, and of the last hour for the
// operator's page. They are read when they are asked for, from what the loop publishes anyway.
//
//	handler.go      /metrics, and the figures of the process
//	rest.go         signed REST requests
//	values.go       gauges, counters and histograms
//	cluster.go      roles, members and the comparison with them
//	standby.go      what a takeover by another site would lose
//	market.go       orders, trades, ports and limits
//	feed.go         market data
//	disk.go         the journal and the day history
//	certificates.go when the certificates expire
//	order_times.go  how long the leader takes for orders; the loop measures it
//	sync_times.go   how long the journal's syncs take
//	last_hour.go    rates and latencies in slots of ten seconds
package metrics
