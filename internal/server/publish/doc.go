// Package publish serves a replica's copy of the feed over SoupBinTCP, MoldUDP64, WebSocket and
// REST, and as GLIMPSE snapshots of the books. It never reads the market itself, but only the feed
// store, which the replica's loop fills. The protocols themselves are in package marketdata. In
// this package, a "session" is a feed session, and the "line" is this replica's MoldUDP64 stream.
//
//	feed.go            changing from one feed session to the next
//	session.go         the ports of one feed session
//	listeners.go       the TCP ports, which stay open between sessions
//	offer.go           which sessions are served at present
//	mold.go            the MoldUDP64 line and its request server
//	mold_position.go   where the line continues after a restart
//	mold_receivers.go  the addresses to which the line is sent
//	contact.go         whether the replica has contact with a majority
//	compare.go         checking that the replicas' feeds are equal
//	status.go          values for the status and the metrics
package publish
