package gateway

import (
	"net/netip"

	"exchange/internal/logon"
)

// Config is the part of a replica's configuration that order entry uses.
type Config struct {
	// ID is the replica's id, which also identifies this gateway in the market.
	ID int
	// These fields are the addresses of the order ports, as HOST:PORT. An empty address disables
	// its port.
	FIX, FIXTLS, OUCH, OUCHTLS string
	// Proxies lists the networks whose connections must begin with a PROXY protocol header.
	Proxies []netip.Prefix

	Gateway      logon.Settings
	FIXSessions  []logon.FIXSession
	OUCHAccounts []logon.OUCHAccount

	// FeedSession is the id of the first feed session. OUCH accounts use it as their first
	// SoupBinTCP session id.
	FeedSession string
	// Currency is the market's default currency for prices.
	Currency string
	// InboxCommands is the capacity of the queue of commands that wait to be sequenced. It must be
	// a power of two.
	InboxCommands int
	// ResetAt is the time at which a demo was reset and began this market, in µs since the Unix
	// epoch. It is 0 in any other market.
	ResetAt int64
	// ShowFIX makes a demo's replica log all FIX messages, except those of the sessions whose
	// SenderCompID is in SampleTraders.
	ShowFIX       bool
	SampleTraders []string
}
