// Package web serves the market data over WebSocket and REST, in the format of Coinbase Exchange.
// docs/reference/ws.md describes every message. Package ws encodes them.
//
//	serve.go      New: creates a replica's web server from its feed and a few callbacks
//	market.go     reads the feed while there are clients, and distributes the frames
//	subscribe.go  subscriptions, which begin with a snapshot or after a sequence number
//	resume.go     checks that a request can resume at its sequence number
//	rewind.go     rebuilds events that are no longer kept from the feed
//	end.go        ends a feed session, or the whole service
//	client.go     one WebSocket connection, with its queue, reader and writer
//	places.go     the limit on WebSocket connections, and which client is closed at the limit
//	private.go    the hook for a channel that needs a login
//	rest.go       the REST requests
//	books.go      whole order books, built once for all waiting requests (shared_response.go)
//	unread.go     limits the memory of large answers that clients have not yet read
//	port.go       the HTTP port, which market data shares with the replica's own routes
//	settings.go   settings and limits
package web
