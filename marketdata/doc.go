// Package marketdata publishes the exchange's market data feed. The state machine produces the
// feed's messages and gives each a sequence number, called its feed number. The messages are the
// same on every replica.
//
//	itch/       encodes and decodes ITCH 5.0 messages, and makes them from the book's events
//	feed/       stores the messages by feed number; the servers below read the store with cursors
//	(here)      Server: the feed over SoupBinTCP, from any feed number that is still stored
//	moldudp64/  the feed in UDP datagrams: publisher, request server, and a receiver that merges lines
//	glimpse/    snapshots of the order books, for subscribers that join late
//	client/     the subscriber's side: delivers each message once and in order, from any replica
//	depth/      builds order books from the messages, order by order
//	ws/         the messages as JSON in the format of Coinbase Exchange, for WebSocket and REST
//	web/        the WebSocket and REST server: connections, subscriptions, requests
//	bulk/       paces long work for readers, so that orders do not wait for a processor
//	peers/      tests in which third-party programs read the market data
//	tape/       prints a book and its trades as text for a terminal
//
// The session id and the feed numbers come from replicated state. So a subscriber that loses its
// replica can continue at another replica with the next feed number. Each connection reads the
// store with its own cursor and at its own speed, so a slow connection delays no other client.
package marketdata
