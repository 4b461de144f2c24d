// Package web serves the market data over WebSocket and REST, in the format of Coinbase Exchange.
// docs/ws.md describes every message. Package ws encodes them.
//
//	serve.go      New: the web server of a replica, from its feed and a few functions
//	market.go     the market as clients see it; it reads the feed while there are clients
//	subscribe.go  subscriptions: they begin with a snapshot or after a sequence number
//	rewind.go     events that are no longer kept, made again from the feed
//	end.go        the end of a session, and of the service
//	client.go     one WebSocket connection, its queue and its writer
//	places.go     which clients get a place, and which give way
//	private.go    the hook for a channel with a login
//	rest.go       the REST requests
//	books.go      whole books, made once for all who wait (shared_response.go)
//	unread.go     bounds the memory of large answers that clients have not read
//	port.go       the port that these share with the replica's own HTTP requests
//	settings.go   settings and bounds
package web
