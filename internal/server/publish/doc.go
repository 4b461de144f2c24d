// Package publish serves a replica's copy of the feed: over SoupBinTCP, MoldUDP64, WebSocket and
// REST, and as snapshots of the books. It reads the feed's store, which the loop fills, and never
// the market. The protocols are in package marketdata.
//
//	feed.go            one session of the feed after the other
//	session.go         the ports of one session
//	mold.go            the MoldUDP64 line and its request server
//	mold_position.go   where the line continues after a restart
//	mold_receivers.go  the addresses to which it goes
//	contact.go         no market data without contact with a majority
//	compare.go         the replicas' feeds must be equal
//	status.go          figures for the status and the metrics
package publish
