package server

import (
	"bufio"
	"cmp"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"exchange/book"
	"exchange/consensus/replica"
	"exchange/internal/admin"
	"exchange/internal/disk"
	"exchange/internal/gateway/admission"
	"exchange/internal/logon"
	"exchange/internal/membership"
	"exchange/internal/names"
	"exchange/internal/replicaapi"
	"exchange/internal/server/peers"
	"exchange/internal/server/ports"
	"exchange/marketdata/feed"
	"exchange/marketdata/web"

	"github.com/valyala/fasthttp"
)

// httpServer answers questions about this replica and gives its state to one that comes back:
//
//	GET /v1/status[?full=1]   what Status says; full adds the hash of the whole state (queries.go)
//	GET /v1/hash?index=N      state hash after command N
//	GET /v1/feed/hash?number=N  rolling hash over the feed's messages up to N (feed_compare.go)
//	GET /v1/settings          the cluster's settings, for a host that joins (members.go)
//	GET /v1/books             every order that the feed shows, as the engine has it (books.go)
//	GET /v1/last-hour         this replica's rates and latencies, for the operator's page (last_hour.go)
//	GET /healthz, /readyz     for load balancers: does the process work, can it serve (health.go)
//	GET /metrics              figures for Prometheus (metrics.go)
//	GET /v1/state[/stores|/entries]  the state for a replica of this cluster, in three parts (consensus/replica)
//	GET /v1/state/archive     older reports and feed messages, for such a replica (archived.go)
//	GET /v1/state/ids?file=F  older client ids, for such a replica (old_ids.go)
//	GET /v1/read-index        what a replica must have applied before it answers a read (read_index.go)
//	GET /v1/log               a market and the entries behind it, for a bridge (log_route.go)
//	/v1/NAME                  the operations of package admin (operate.go)
//
// on the ports admin and http (access.go). The ports http, http_tls and http_public answer
// everybody's questions about the market (marketdata/web), and have the page (page.go).
type httpServer struct {
	r       *Replica
	queries *queries
	ports   map[string]*web.Port // by setting
	access  access
	// metrics answers /metrics.
	metrics fasthttp.RequestHandler
	// members asks the replicas for the operator's page.
	members *replicaapi.Client
}

func listenHTTP(r *Replica) (*httpServer, error) {
	h := &httpServer{r: r, queries: newQueries(r), access: newAccess(r.cfg, names.Confirmed), metrics: r.metricsHandler(),
		ports: map[string]*web.Port{}}
	h.members = replicaapi.NewClient(replicaapi.MemberOptions(r.cfg))
	marketTLS, err := r.cfg.MarketTLS()
	if err != nil {
		return nil, err
	}
	adminTLS, err := r.cfg.AdminTLS()
	if err != nil {
		return nil, err
	}
	m, _ := r.cfg.Member(r.cfg.ID)
	for _, p := range []struct {
		name, address string
		secure        *tls.Config
		handle        fasthttp.RequestHandler
	}{
		{"http", m.HTTP, nil, h.forCluster("http", h.handle)},
		{"http_tls", m.HTTPTLS, marketTLS, h.public(ports.TLSPage)},
		{"http_public", m.HTTPPublic, nil, h.public(ports.PublicPage)},
		{"admin", m.Admin, adminTLS, h.forCluster("admin", h.adminHandler)},
	} {
		opened, err := r.ports.Listen(ports.Port{Setting: p.name, Address: p.address, TLS: p.secure})
		if err != nil {
			h.close()
			return nil, err
		}
		for _, l := range opened {
			port := web.OpenPort(l, p.handle, r.cfg.Web.MaxConnections, r.log)
			port.Bound(r.cfg.Web.MaxHTTPConnections, r.cfg.Access.MaxConnections)
			if p.name == "admin" {
				port.TakeBodies()
			}
			h.ports[p.name] = port
		}
	}
	return h, nil
}

// market answers questions about the market, from the feed's present session, and takes orders.
func (h *httpServer) market(c *fasthttp.RequestCtx) {
	if !h.answerHealth(c) && !h.r.web.Handle(c) {
		h.r.feed.Handle(c)
	}
}

func (h *httpServer) serve() {
	for _, p := range h.ports {
		go p.Serve()
	}
}

func (h *httpServer) close() {
	for _, p := range h.ports {
		p.Close()
	}
}

// handle is the handler of the port http: the market for everybody, and the replica's own routes
// for those near it.
func (h *httpServer) handle(c *fasthttp.RequestCtx) {
	if !web.IsInner(c.Path()) {
		h.answerPublic(c, ports.PlainPage)
		return
	}
	if err := h.access.atPlainPort(c); err != nil {
		c.Error(err.Error(), fasthttp.StatusForbidden)
		return
	}
	web.Identify(c, admission.AddressOf(c.RemoteAddr()).String())
	h.own(c, string(c.Path()))
}

// own answers on the replica's own routes.
func (h *httpServer) own(c *fasthttp.RequestCtx, path string) {
	operation := admin.At(path)
	changes := operation != nil && !operation.ReadOnly
	switch {
	case changes && !c.IsPost():
		web.RefuseMethod(c, "POST", "POST is needed: this changes something")
		return
	case !changes && !c.IsGet() && !c.IsHead():
		web.RefuseMethod(c, "GET, HEAD", "GET is answered here, and POST for what changes something")
		return
	}
	if changes && len(c.Request.Header.Peek("Origin")) > 0 {
		c.Error("no web page but the operator's may change anything; use the program exchange", fasthttp.StatusForbidden)
		return
	}
	switch path {
	case replicaapi.StatusPath:
		h.status(c)
	case replicaapi.HashPath:
		h.hash(c)
	case replicaapi.StatePath, replicaapi.StoresPath, replicaapi.EntriesPath, replicaapi.MembersPath,
		replicaapi.ArchivePath, replicaapi.IDsPath, replicaapi.RecordsPath:
		h.state(c)
	case replicaapi.ReadIndexPath:
		h.answerReadIndex(c)
	case replicaapi.LogPath:
		h.log(c)
	case replicaapi.FeedHashPath:
		h.feedHash(c)
	case replicaapi.LastHourPath:
		answer(c, h.r.lastHour.all())
	case membership.SettingsPath:
		h.settings(c)
	case replicaapi.BooksPath:
		h.books(c)
	case web.MetricsPath:
		h.metrics(c)
	default:
		if operation == nil {
			c.Error("not found; use /v1/status, /v1/hash?index=N, /v1/state, /v1/feed/hash?number=N, /v1/books, /metrics, "+
				admin.Routes(), fasthttp.StatusNotFound)
			return
		}
		h.operate(c, operation)
	}
}

func (h *httpServer) status(c *fasthttp.RequestCtx) {
	if why := h.r.loop.Waits(); why != "" {
		c.Error(why, fasthttp.StatusServiceUnavailable)
		c.Response.Header.Set(replicaapi.WaitsHeader, "1")
		return
	}
	if h.r.status.Load() == nil {
		c.Error(replicaapi.StartingText, fasthttp.StatusServiceUnavailable)
		return
	}
	s := *h.r.freshStatus()
	if c.QueryArgs().GetBool("full") {
		full, err := h.queries.full.Ask()
		if err != nil {
			c.Error(err.Error(), fasthttp.StatusServiceUnavailable)
			return
		}
		s = *full
	}
	s.Feed = h.r.feed.Status()
	s.StateEqualAt, s.StateDiffer, _ = h.r.peers.States()
	s.SettingsDiffer = h.r.peers.SettingsDiffer()
	s.Members = h.r.members.status.Load()
	s.ClusterID, s.Foreign = h.r.loop.ClusterID(), h.r.loop.Status().Foreign
	s.Records = h.r.records.status()
	if h.r.cfg.Durability != "none" {
		s.DiskFree, s.DiskSize, _ = disk.Space(h.r.cfg.JournalDir()) // 0: not known
	}
	s.MonoNow, s.Wall, s.Build = monotonic(), peers.HostTime(h.r.cfg).UnixNano(), replicaapi.ThisBuild()
	answer(c, s)
}

func (h *httpServer) hash(c *fasthttp.RequestCtx) {
	index, err := c.QueryArgs().GetUint("index")
	if err != nil || index < 1 {
		c.Error("index: give a number, at least 1", fasthttp.StatusBadRequest)
		return
	}
	hash, ok := h.r.peers.Answer(uint64(index), string(c.QueryArgs().Peek("schedule")))
	if !ok {
		c.Error("not applied yet, or no longer kept", fasthttp.StatusNotFound)
		return
	}
	answer(c, hash)
}

// personPause slows down those who repeat a request for the state whenever it is refused.
const personPause = 100 * time.Millisecond

// state gives another replica what it asks for to come back.
func (h *httpServer) state(c *fasthttp.RequestCtx) {
	person := string(c.RequestURI()) == replicaapi.StatePath // a replica says what it has
	if person {
		time.Sleep(personPause)
	}
	places := h.queries.places(string(c.Path()))
	if !take(places) {
		c.Error(fmt.Sprintf("%d replicas are being given as much already, the most at a time; try again", cap(places)),
			fasthttp.StatusServiceUnavailable)
		return
	}
	a, err := h.stateAnswer(c, person)
	if err != nil {
		leave(places)
	}
	switch {
	case err == nil:
		c.SetContentType("application/octet-stream")
		c.SetBodyStreamWriter(func(w *bufio.Writer) {
			defer leave(places)
			if _, err := a.WriteTo(&pacedWriter{w: w, began: time.Now(), bulk: person}); err != nil {
				h.r.log.Warn().Err(err).Msg("state transfer was interrupted")
			}
		})
	case errors.Is(err, replica.ErrRequest):
		c.Error(err.Error(), fasthttp.StatusBadRequest)
	case errors.Is(err, replica.ErrGone):
		c.Error(err.Error(), fasthttp.StatusGone)
	default:
		c.Error(err.Error(), fasthttp.StatusServiceUnavailable)
	}
}

func (h *httpServer) stateAnswer(c *fasthttp.RequestCtx, person bool) (io.WriterTo, error) {
	if person {
		return h.queries.state()
	}
	switch string(c.Path()) {
	case replicaapi.ArchivePath:
		return h.r.archivedBlocks(c.QueryArgs())
	case replicaapi.RecordsPath:
		return h.r.recordsPart(c.QueryArgs())
	case replicaapi.IDsPath:
		return h.r.idFile(c.QueryArgs())
	}
	return h.r.loop.Answer(inOwnName(c))
}

func answer(c *fasthttp.RequestCtx, v any) {
	c.SetContentType("application/json")
	if err := json.NewEncoder(c).Encode(v); err != nil {
		c.Error(err.Error(), fasthttp.StatusInternalServerError)
	}
}

// statusPatience bounds the wait for a fresh status: a loop that stands still has one too.
const statusPatience = 50 * time.Millisecond

// freshStatus has the loop publish its status now, so that it counts every order that was
// acknowledged before the question.
func (r *Replica) freshStatus() *replicaapi.Status {
	old := r.status.Load()
	r.statusWanted.Store(true)
	r.loop.Wake()
	for end := time.Now().Add(statusPatience); r.status.Load() == old && time.Now().Before(end); {
		time.Sleep(releaseLook)
	}
	return r.status.Load()
}

// publishStatus makes what the HTTP side reads. Only the loop calls it.
func (r *Replica) publishStatus(now int64) {
	r.phases.update(r.market, now, r.statusWanted.Swap(false))
	n, on, kept := r.loop.Node().Status(), r.loop.Progress(), r.loop.Status()
	incarnation, _ := r.loop.Incarnation()
	m, sessions, connected := r.market, 0, 0
	bounds, _ := m.Bounds()
	for i := 1; i <= m.NumSessions(); i++ {
		if m.SessionRetired(uint16(i)) || m.Session(uint16(i)).Protocol == book.Web {
			continue
		}
		if sessions++; m.Session(uint16(i)).Connected {
			connected++
		}
	}
	s := &replicaapi.Status{
		Schema: "exchange.replica/v1", Cluster: r.cfg.Cluster, ID: r.cfg.ID, PID: os.Getpid(), Provider: r.cfg.Provider,
		Durability: r.cfg.Durability, Fencing: r.loop.Fencing(),
		Role: n.Role.String(), Leader: int(n.Leader), Voter: n.Voter, NonVoter: kept.NonVoter, Serving: r.entry.Serving(),
		Serve: cmp.Or(r.cfg.Gateway.Serve, logon.ServeLeader), ServeWhy: r.whyNotServing(),
		Incarnation: incarnation, Epoch: n.Epoch, Reason: n.Reason, Majority: n.Majority,
		LeaderChanges: map[string]uint64{
			"first": n.Changes.First, "died": n.Changes.Died, "silent": n.Changes.Silent,
			"handed_over": n.Changes.HandedOver, "gave_up": n.Changes.GaveUp,
		},
		SilenceAllowed: int64(n.Patience), SuspectAfter: int64(n.SuspectAfter), FalseAlarms: n.FalseAlarms,
		CommitIndex: n.FUO.Index, AppliedIndex: on.Applied.Index, LagEntries: n.FUO.Index - on.Applied.Index,
		LogUsed: n.End - on.Applied.Offset, Chain: on.Applied.Chain,
		StoredIndex: kept.Stored, ReleasedIndex: kept.Released, Held: kept.Held, Disks: kept.Disks, Turns: kept.Turns,
		InForce: kept.InForce, LoweredFrom: kept.LoweredFrom,
		Behaviour: m.Behaviour(), Commands: m.Index(), StateHash: replicaapi.HashText(m.StreamHash()), Orders: m.Orders(),
		Trades: m.Trades(), Volume: m.Volume(), Resting: m.Resting(), Halted: m.Halted(),
		OrdersLimit: bounds.Orders, ClientIDsLimit: bounds.ClientIDs, ClientIDsOnDisk: r.ids.queue.OnDisk(),
		ClientIDs: m.ClientIDs(), Sessions: sessions, Connected: connected, FeedNumber: r.outbox.Feed.Next() - 1,
		FeedSession: r.feedSession(), Time: m.Time(),
		LeaderSince: on.Since, FirstDecision: on.First, DecidedAt: on.AppliedAt, InboxWaiting: r.entry.Waiting(),
		ContinuedAt: r.continuedAt(), Schedule: r.leader.ScheduleStatus(), Phases: r.phases.PhasesStatus,
	}
	for _, member := range r.cfg.Current() {
		if !member.Votes() {
			s.NonVoters = append(s.NonVoters, member.ID)
		}
	}
	s.Reference = *r.file.status.Load()
	s.Reference.Revision = m.ReferenceRevision()
	for _, id := range n.Confirmed {
		s.Confirmed = append(s.Confirmed, int(id))
	}
	if m.Phase() == 'C' && r.outbox.Feed.Next() == m.NextFeedSeq() {
		r.feed.EndSession(r.outbox.Feed)
	}
	if h, err := r.outbox.Feed.HashAt(s.FeedNumber); err == nil {
		s.FeedHash = replicaapi.HashText(h)
	}
	r.status.Store(s)
	r.turned.Store(now)
}

// feedHash answers with this replica's hash after the number asked for, or after its last one if
// that is lower.
func (h *httpServer) feedHash(c *fasthttp.RequestCtx) {
	number, err := c.QueryArgs().GetUint("number")
	if err != nil || number < 1 {
		c.Error("number: give a feed number, at least 1", fasthttp.StatusBadRequest)
		return
	}
	hash, err := h.r.feed.Hash(uint64(number))
	switch {
	case err == nil:
		answer(c, hash)
	case errors.Is(err, feed.ErrDropped):
		c.Error("no longer kept", fasthttp.StatusGone)
	default:
		c.Error(err.Error(), fasthttp.StatusNotFound)
	}
}
