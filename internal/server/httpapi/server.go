package httpapi

import (
	"io"
	"net/url"
	"time"

	"exchange/book"
	"exchange/consensus/journal"
	"exchange/consensus/replica"
	"exchange/internal/admin"
	"exchange/internal/config"
	"exchange/internal/gateway"
	"exchange/internal/gateway/admission"
	webgateway "exchange/internal/gateway/web"
	"exchange/internal/names"
	"exchange/internal/records"
	"exchange/internal/replicaapi"
	"exchange/internal/server/leader"
	"exchange/internal/server/metrics"
	"exchange/internal/server/peers"
	"exchange/internal/server/ports"
	"exchange/internal/server/publish"
	"exchange/marketdata/web"

	"github.com/rs/zerolog"
	"github.com/valyala/fasthttp"
)

// Replica is what a Server needs from its replica. Any goroutine may call the functions, unless
// they say otherwise.
type Replica struct {
	Config *config.Config
	Log    zerolog.Logger
	Ports  *ports.Ports
	Entry  *gateway.Entry
	Orders *webgateway.Gateway
	Feed   *publish.Feed
	Peers  *peers.Monitor
	// Metrics answers /metrics.
	Metrics  fasthttp.RequestHandler
	LastHour *metrics.LastHour
	// Opening holds clients back while a demo builds its market.
	Opening *admission.Opening

	// Status returns the last status that the loop has published; nil: none yet. FreshStatus has
	// the loop publish one first. Complete adds to a copy what the loop does not publish.
	Status, FreshStatus func() *replicaapi.Status
	Complete            func(*replicaapi.Status)
	// Published returns when the last status was published, monotonic ns; 0: never.
	Published func() int64
	// Only the loop may call these three. The last two bring up to date what others read.
	Market                     func() *book.Market
	PublishStatus, PublishFeed func()

	Operators *gateway.Operators
	// Operate carries an operator's request out, if the login holds in the order of the log.
	Operate func(o *admin.Operation, request url.Values, login leader.Login) (any, error)
	// FileFollowed reports whether the reference data in the replica's own file has been followed.
	FileFollowed func() bool
	// ReadIndex and AwaitApplied are steps 1 and 3 of read_index.go.
	ReadIndex    func(of leader.Login, timeout time.Duration) *replicaapi.ReadIndex
	AwaitApplied func(index uint64, timeout time.Duration) bool

	// StoredParts answers other replicas about what lies beside the journal, by route.
	StoredParts map[string]func(*fasthttp.Args) (io.WriterTo, error)
	// Settings returns the cluster's settings for a host that joins, as TOML.
	Settings func() ([]byte, error)
	// MembersVersion returns the version of the list of members in effect.
	MembersVersion func() uint64
	// Histories lists the restores and recoveries that the cluster has continued from.
	Histories func() []records.History

	loop Loop // set by Server.Serve
}

// Loop is what a Server needs from the loop of package consensus/replica, which has the comments.
type Loop interface {
	Do(func()) bool
	Running() bool
	Stopping() bool
	Waits() string
	Status() replica.Status
	Progress() replica.Progress
	Freeze() error
	Needed() bool
	Thaw()
	Answer(request string) (io.WriterTo, error)
	Admits(request string) bool
	ClusterID() string
	CheckCluster(meant string) error
	Lasting() uint64
	ReadJournal(after uint64) (*journal.Reader, error)
}

// Server answers on the ports http, http_tls, http_public and admin.
type Server struct {
	r       *Replica
	queries *queries
	ports   []*web.Port
	access  access
	// members asks the other replicas.
	members *replicaapi.Client
	// calls paces the questions about call phases.
	calls pacer
}

func newServer(r *Replica, lookup names.LookupFunc) *Server {
	return &Server{r: r, queries: newQueries(r), access: newAccess(r.Config, lookup),
		members: replicaapi.NewClient(replicaapi.MemberOptions(r.Config))}
}

// Listen opens the ports. Nothing is answered before Serve.
func Listen(r Replica) (*Server, error) {
	h, cfg := newServer(&r, names.Confirmed), r.Config
	marketTLS, err := cfg.MarketTLS()
	if err != nil {
		return nil, err
	}
	adminTLS, err := cfg.AdminTLS()
	if err != nil {
		return nil, err
	}
	m, _ := cfg.Member(cfg.ID)
	for _, p := range []struct {
		ports.Port
		handle fasthttp.RequestHandler
	}{
		{ports.Port{Setting: "http", Address: m.HTTP}, h.forCluster("http", h.handle)},
		{ports.Port{Setting: "http_tls", Address: m.HTTPTLS, TLS: marketTLS}, h.public(ports.TLSPage)},
		{ports.Port{Setting: "http_public", Address: m.HTTPPublic}, h.public(ports.PublicPage)},
		{ports.Port{Setting: "admin", Address: m.Admin, TLS: adminTLS}, h.forCluster("admin", h.adminHandler)},
	} {
		opened, err := r.Ports.Listen(p.Port)
		if err != nil {
			h.Close()
			return nil, err
		}
		for _, l := range opened {
			port := web.OpenPort(l, p.handle, cfg.Web.MaxConnections, r.Log)
			port.Bound(cfg.Web.MaxHTTPConnections, cfg.Access.MaxConnections)
			if p.Setting == "admin" {
				port.TakeBodies()
			}
			h.ports = append(h.ports, port)
		}
	}
	return h, nil
}

// Serve begins to answer. The ports are opened before the replica has a loop, so that a port in use
// is reported before any memory is joined to the cluster.
func (h *Server) Serve(loop Loop) {
	h.r.loop = loop
	for _, p := range h.ports {
		go p.Serve()
	}
}

// Close closes the ports.
func (h *Server) Close() {
	for _, p := range h.ports {
		p.Close()
	}
}
