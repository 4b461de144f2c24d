package publish

import (
	"context"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"exchange/book"
	"exchange/internal/config"
	"exchange/internal/marketdata/web"
	"exchange/internal/marketdata/ws"
	"exchange/internal/server/ports"
	"exchange/marketdata"
	"exchange/marketdata/client"
	"exchange/marketdata/depth"
	"exchange/marketdata/feed"
	"exchange/marketdata/glimpse"
	"exchange/marketdata/moldudp64"
	"exchange/ouch/soupbin"
)

// sessionPorts serves this replica's copy of one feed session. It offers SoupBinTCP from any
// sequence number, a MoldUDP64 stream with a request server, GLIMPSE snapshots of the books, and
// WebSocket and REST. All replicas have the same feed, so each of them serves it, whichever replica
// leads.
type sessionPorts struct {
	session   string
	id        soupbin.Session // the session's name, in the format of SoupBinTCP and MoldUDP64
	store     *feed.Store
	web       *web.Server // WebSocket and REST; package httpapi owns their ports
	listeners []net.Listener
	server    *marketdata.Server
	line      *moldLine
	requests  *moldudp64.RequestServer // shared by all sessions; it belongs to the Feed
	// The next three fields serve GLIMPSE snapshots. They are nil if there is no GLIMPSE port.
	glimpseListeners  []net.Listener
	keeper            *glimpse.Keeper
	glimpse           *glimpse.Server
	serving           sync.WaitGroup
	comparison        *comparison
	ended             bool // the method endSession has announced the end; only the replica's loop uses it
	contact           *contact
	unwatched, closed sync.Once
}

func listen(r *Replica, of Session) (f *sessionPorts, err error) {
	cfg, name, store := r.Config, of.Name, of.Store
	m, _ := cfg.Member(cfg.ID)
	session, err := soupbin.MakeSession(name)
	if err != nil {
		return nil, fmt.Errorf("feed_session: %w", err)
	}
	r.UseArchive(store)
	s := &sessionPorts{session: name, id: session, store: store, comparison: newComparison(cfg, name, store, r.Log),
		contact: newContact(r, store)}
	s.web = web.New(web.Source{Feed: store, Session: name, Instrument: r.instrument, Names: r.productNames,
		NeedsSession: of.NeedsName,
		MaxQty:       r.Directory.MaxQtyOnFeed,
		Decided:      r.committedFeed(name), Earlier: of.Earlier, Cancels: of.Cancels,
		OutOfDate: s.contact.lost, Log: r.Log, Others: func() string { return ports.Elsewhere(cfg, ports.MarketAddress) },
		Origins: func() []string { return ports.PageOrigins(cfg) }, Private: r.Private}, cfg.Web)
	defer func() {
		if err != nil {
			s.close()
			f = nil
		}
	}()
	secure, err := cfg.MarketTLS()
	if err != nil {
		return nil, err
	}
	s.listeners, err = r.Ports.Listen(ports.Port{Setting: "itch", Address: m.ITCH},
		ports.Port{Setting: "itch_tls", Address: m.ITCHTLS, TLS: secure})
	if err != nil {
		return nil, err
	}
	s.server, err = marketdata.NewServer(store,
		marketdata.ServerConfig{MaxConnections: cfg.Feed.MaxConnection})
	if err != nil {
		return nil, err
	}
	s.server.SetSession(session)
	s.line, err = openMoldLine(cfg, m, name, store, r.Log)
	if err != nil {
		return nil, err
	}
	s.glimpseListeners, err = r.Ports.Listen(ports.Port{Setting: "glimpse", Address: m.Glimpse},
		ports.Port{Setting: "glimpse_tls", Address: m.GlimpseTLS, TLS: secure})
	if err != nil || len(s.glimpseListeners) == 0 {
		return s, err
	}
	s.keeper = glimpse.NewKeeper(store, glimpse.KeeperConfig{
		MaxBehind: min(snapshotsBehind, uint64(cfg.Feed.MaxKeptBytes/feed.ChunkSize)*keptPerChunk/2),
		Seed:      func(ctx context.Context) (*depth.Builder, uint64, error) { return seedBooks(ctx, cfg, name) },
		GiveWay:   r.GiveWay,
		Fault: func(err error) {
			r.Log.Error().Err(err).Msg("the feed does not fit the books: this replica sends no more snapshots; keep its log")
		},
	})
	s.glimpse, err = glimpse.NewServer(s.keeper,
		glimpse.ServerConfig{Session: session, MaxConnections: cfg.Feed.MaxSnapshots})
	return s, err
}

// instrument returns the terms of an instrument, such as its tick size, which the feed's messages
// do not contain.
func (r *Replica) instrument(feedSymbol string) book.InstrumentSpec {
	return r.Directory.TermsOnFeed(feedSymbol).InstrumentSpec
}

func (r *Replica) productNames(feedSymbol string) ws.Names {
	terms := r.Directory.TermsOnFeed(feedSymbol)
	base, quote := terms.Product()
	return ws.Names{Symbol: terms.Name, Base: base, Quote: quote}
}

const (
	// snapshotsBehind is the most messages by which the books for GLIMPSE snapshots may lag behind
	// a busy feed (glimpse.KeeperConfig.MaxBehind). The lag is also limited to about half of the
	// messages that the feed store keeps. keptPerChunk is for that limit: it is a low estimate of
	// the number of messages in one chunk of the store.
	snapshotsBehind = 1 << 18
	keptPerChunk    = 1 << 14
	// seedTimeout is the timeout of one attempt to get the books from another replica.
	seedTimeout = 30 * time.Second
)

// seedBooks gets the books from another replica's GLIMPSE port. It is needed if this replica cannot
// build the books itself, because it does not have the feed from its first message. It also returns
// the sequence number of the first feed message that the books lack.
func seedBooks(ctx context.Context, cfg *config.Config, session string) (*depth.Builder, uint64, error) {
	ctx, cancel := context.WithTimeout(ctx, seedTimeout)
	defer cancel()
	from := client.Snapshot{Session: session}
	for _, m := range cfg.Others() {
		if m.Glimpse != "" {
			from.Addresses = append(from.Addresses, m.Glimpse)
		}
	}
	taken, err := from.Take(ctx)
	if err != nil {
		return nil, 0, err
	}
	return taken.Books, taken.Next, nil
}

// serve starts to accept connections.
func (f *sessionPorts) serve() {
	go f.web.Run()
	for _, l := range f.listeners {
		f.serving.Go(func() { _ = f.server.Serve(l) })
	}
	for _, l := range f.glimpseListeners {
		f.serving.Go(func() { _ = f.glimpse.Serve(l) })
	}
}

// start starts the parts that need the replicated state to be loaded: the MoldUDP64 publisher, the
// comparison with the other replicas' feeds, and the check of contact with a majority.
func (f *sessionPorts) start() error {
	f.comparison.start()
	if err := f.line.start(); err != nil {
		return err
	}
	f.contact.watch(f.suspend, f.resume)
	return nil
}

// endSession tells all subscribers that the session's last message has been published. They can
// still request the stored messages. It does nothing until the MoldUDP64 publisher, which may not
// have started yet, can announce the end too. So the replica's loop calls it repeatedly.
func (f *sessionPorts) endSession() {
	if f.ended || !f.line.endSession() {
		return
	}
	f.ended = true
	go f.server.EndSession()
}

// suspend stops serving market data, because the data may be out of date.
func (f *sessionPorts) suspend(why string) {
	f.server.Suspend(why)
	if f.glimpse != nil {
		f.glimpse.Suspend(why)
	}
	if p := f.line.publisher.Load(); p != nil {
		p.Suspend()
	}
}

// resume serves market data again after a call of sessionPorts.suspend.
func (f *sessionPorts) resume() {
	f.server.Resume()
	if f.glimpse != nil {
		f.glimpse.Resume()
	}
	if p := f.line.publisher.Load(); p != nil {
		p.Resume()
	}
}

// stopWatching stops the check of contact with a majority, and the comparison with the other
// replicas' feeds.
func (f *sessionPorts) stopWatching() {
	f.unwatched.Do(func() {
		f.contact.ticker.Stop()
		f.comparison.ticker.Stop()
	})
}

func (f *sessionPorts) closeListeners() {
	for _, l := range slices.Concat(f.listeners, f.glimpseListeners) {
		l.Close()
	}
}

// close closes all ports and servers of the session. It skips those that were never opened.
func (f *sessionPorts) close() {
	f.closed.Do(func() {
		f.web.Close()
		f.closeListeners()
		if f.server != nil {
			f.server.Close()
		}
		if f.glimpse != nil {
			f.glimpse.Close()
		}
		if f.keeper != nil {
			f.keeper.Close()
		}
		f.stopWatching()
		f.line.close()
		f.serving.Wait()
	})
}

// committedFeed returns a function that reads the feed's last sequence number and the market's time
// from the replica's status. That function returns zeros if there is no status, or if the status is
// for another feed session.
func (r *Replica) committedFeed(session string) func() (uint64, int64) {
	return func() (uint64, int64) {
		if s := r.Status(); s != nil && s.FeedSession == session {
			return s.FeedNumber, s.Time
		}
		return 0, 0
	}
}
