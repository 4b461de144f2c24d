// Package marketdata publishes the exchange's market data feed: the numbered messages that the
// state machine produces, which are the same on every replica.
//
//	itch/       the messages: ITCH 5.0, and their encoding from events
//	feed/       the store of the messages by number; everything below reads it with a cursor
//	(here)      Server: the feed over SoupBinTCP, from any number that is still stored
//	moldudp64/  the feed in UDP datagrams: publisher, request server, and a receiver that merges lines
//	glimpse/    snapshots of the books for late subscribers, with the number of the next message
//	client/     the subscriber's side: one stream in order, each message once, from any replica or line
//	depth/      order books built from the messages, order by order
//	ws/         the messages as JSON in the format of Coinbase Exchange, for WebSocket and REST
//	web/        the WebSocket and REST server: connections, subscriptions, requests
//	bulk/       paces long work for readers, so that orders do not wait for a processor
//	peers/      other people's programs that read the market data, as tests
//	tape/       a book and its trades as text for a terminal
//
// The session's name and the message numbers come from replicated state. So a subscriber that loses
// its replica continues at another one with the next number. The servers read the store at the
// speed of each connection: a slow connection costs only its cursor.
package marketdata
