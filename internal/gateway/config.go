package gateway

import (
	"net/netip"

	"exchange/internal/logon"
)

// Config is what order entry has of a replica's configuration.
type Config struct {
	// ID is the replica's, by which the book knows this gateway.
	ID int
	// Addresses of the ports, HOST:PORT; empty: there is none.
	FIX, FIXTLS, OUCH, OUCHTLS string
	// Proxies begin their connections with the PROXY protocol.
	Proxies []netip.Prefix

	Gateway      logon.Settings
	FIXSessions  []logon.FIXSession
	OUCHAccounts []logon.OUCHAccount

	FeedSession   string // which the streams of OUCH accounts are named after
	Currency      string // of all prices
	InboxCommands int    // room for commands that wait to be sequenced; a power of two
	// ResetAt is when a demo's market took the place of another one, in µs since the Unix epoch.
	// It is 0 in any other market.
	ResetAt int64
}
