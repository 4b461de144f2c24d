package httpapi

import (
	"context"
	"net"
	"net/netip"
	"net/url"
	"sync"

	"exchange/consensus/replica"
	"exchange/internal/admin"
	"exchange/internal/config"
	"exchange/internal/gateway"
	webgateway "exchange/internal/gateway/web"
	"exchange/internal/replicaapi"
	"exchange/internal/server/leader"
	"exchange/internal/server/peers"
	"exchange/internal/store/reports"

	"github.com/rs/zerolog"
	"github.com/valyala/fasthttp"
)

// withToken is the configuration that all these servers copy, so that they have one token.
var withToken = sync.OnceValue(func() *config.Config {
	cfg := config.Default()
	cfg.DrawToken()
	return &cfg
})

// startingServer returns the Server of a replica that has no status yet. It opens no ports, because
// the tests call its handlers directly.
func startingServer() *Server {
	cfg := *withToken()
	cfg.Members = config.Default().Members // Tests change this list.
	status := func() *replicaapi.Status { return nil }
	messages := reports.New(cfg.Limits.ReportsPerSession)
	entry := gateway.New(gateway.Config{ID: cfg.ID, Gateway: cfg.Gateway, InboxCommands: cfg.Limits.InboxCommands},
		gateway.Exchange{Reports: messages, Monotonic: replica.Now, Wall: replica.Now, Processors: 1})
	return newServer(&Replica{
		Config: &cfg, Log: zerolog.Nop(), Entry: entry, Status: status, Operators: gateway.NewOperators(nil, replica.Now),
		Orders: webgateway.New(webgateway.Exchange{Directory: entry.Directory(), Reports: messages,
			Monotonic: replica.Now, Wall: replica.Now}),
		Peers:   peers.New(peers.Replica{Config: &cfg, Hashes: peers.NewHashes(1)}),
		Metrics: func(*fasthttp.RequestCtx) {},
		Operate: func(o *admin.Operation, request url.Values, _ leader.Login) (any, error) {
			return o.Serve(untouched{cfg: &cfg}, request)
		},
	}, new(nameServer).lookup)
}

// untouched is a replica that panics when an operation reads or changes its market.
type untouched struct {
	admin.Replica
	cfg *config.Config
}

func (u untouched) Config() *config.Config { return u.cfg }

// nameServer is a fake name service whose answers the test sets.
type nameServer struct{ answers sync.Map }

// set chooses the result of a lookup of name. The argument answer is an address, an error, or a
// channel for which the lookup waits.
func (n *nameServer) set(name string, answer any) { n.answers.Store(name, answer) }

func (n *nameServer) lookup(_ context.Context, name string) ([]netip.Addr, error) {
	answer, _ := n.answers.Load(name)
	switch answer := answer.(type) {
	case string:
		return []netip.Addr{netip.MustParseAddr(answer)}, nil
	case error:
		return nil, answer
	case chan struct{}:
		<-answer
	}
	return nil, &net.DNSError{Name: name, IsNotFound: true}
}
func (u untouched) NewRequest() uint64 { return 1 }
