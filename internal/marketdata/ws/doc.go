// Package ws translates the ITCH feed into JSON in the format of Coinbase Exchange. It makes both
// the WebSocket messages and the answers to REST requests for market data.
//
// The events depend only on the feed, the Figures and the instruments' reference data, and so on
// the replicated log. The same feed number gives the same sequence numbers and the same bytes on
// every replica. A client that has received sequence number n of a product can continue with n+1 at
// any replica.
//
// This package uses these terms:
//
//   - A product is an instrument, and a size is a quantity.
//   - An event is a message of the WebSocket channel "full". A sequence number counts the events of
//     one product.
//   - A command is the group of feed messages that one command of the log caused. They have the
//     same tracking number and time. Clients get one level2 update and one ticker for the whole
//     group.
//   - A stream is a channel whose messages are made as each command is applied: full, matches,
//     level2 or ticker.
//   - A frame is a message that is encoded for WebSocket.
//
// The package has no clock, socket or goroutine. Only one goroutine at a time may use a Market or
// a Figures.
package ws
