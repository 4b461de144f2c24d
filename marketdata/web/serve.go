package web

import (
	"net"

	"exchange/book"
	"exchange/marketdata/feed"
	"exchange/marketdata/ws"

	"github.com/rs/zerolog"
)

// Source is what a replica gives to the web side.
type Source struct {
	// Feed is the replica's copy of the feed, Session its name.
	Feed    *feed.Store
	Session string
	// NeedsSession refuses a resume that names no session, because a lost site, or a demo before
	// its reset, has used the same sequence numbers for other events.
	NeedsSession bool
	// Earlier has the trades and candles of the sessions before; nil: there are none.
	Earlier *ws.EarlierFigures
	// Cancels, Tick, Names, ReferencePrice, Instrument and MaxQty are those of ws.Config.
	Cancels        *ws.TradeCancels
	Tick           func(symbol string) int64
	Names          func(symbol string) ws.Names
	ReferencePrice func(symbol string) int64
	Instrument     func(symbol string) book.InstrumentSpec
	MaxQty         func(symbol string) int64
	// Decided gives the number of a message of the feed, and how late it was in the log when that
	// was the last one, ns since the Unix epoch; 0: there is none yet.
	Decided func() (number uint64, time int64)
	// OutOfDate tells why the feed may lack what is decided by now, nil if it does not. Nil: it
	// never does.
	OutOfDate func() error
	// Elsewhere names the other replicas' addresses for clients: " (A, B)".
	Elsewhere string
	// Others, if not nil, gives Elsewhere in a cluster whose members change.
	Others func() string
	// Origins, if not nil, gives more origins than those of the Settings.
	Origins func() []string
	Log     zerolog.Logger
	// Private makes a channel with a login for each WebSocket connection; nil: there is none.
	Private func(Connection) PrivateChannel
}

func (s *Source) elsewhere() string {
	if s.Others != nil {
		return s.Others()
	}
	return s.Elsewhere
}

// New makes the web side of a replica: Run it, and give Handle the requests.
func New(from Source, cfg Settings) *Server {
	return newServer(newMarket(from, cfg))
}

// Run follows the feed while there are WebSocket clients, until Close.
func (s *Server) Run() { s.feed.run() }

// Close ends the service and says so to all clients.
func (s *Server) Close() {
	s.feed.close("the replica is stopping", "continue at another replica with from_sequence")
}

// EndSession is Close when the feed's session is over and the replica goes on with the next one.
// Clients get all of the session first. Nothing may be appended to the feed any more.
func (s *Server) EndSession() { s.feed.endSession() }

// Abandon is Close when the replica goes on with a later session and lacks the end of this one.
func (s *Server) Abandon() {
	s.feed.close("this replica lacks the end of the session", subscribeAnew)
}

// Serve serves a market on a listener of its own, as a replica does on its port http, until the
// function returned is called.
func Serve(l net.Listener, from Source, cfg Settings) (stop func()) {
	s := New(from, cfg)
	port := OpenPort(l, s.Handle, cfg.MaxConnections, from.Log)
	port.Bound(cfg.MaxHTTPConnections, 0)
	go port.Serve()
	go s.Run()
	return func() {
		port.Close()
		s.Close()
	}
}
