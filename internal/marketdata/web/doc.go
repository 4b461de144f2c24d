// Package web serves the market data over WebSocket and REST, in the format of Coinbase Exchange.
// docs/reference/ws.md describes every message. Package ws encodes them.
package web
