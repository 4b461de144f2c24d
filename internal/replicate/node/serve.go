package node

import (
	"cmp"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"sync/atomic"
	"time"

	"exchange/consensus"
	"exchange/consensus/journal"
	"exchange/consensus/replica"
	"exchange/internal/cli"
	"exchange/internal/cli/release"
	"exchange/internal/consensus/ending"
	"exchange/internal/membership"
	"exchange/internal/names"
	"exchange/internal/pemfile"
	"exchange/internal/replicate/behind"
	"exchange/internal/replicate/cluster"
	"exchange/internal/replicate/redis"
	"exchange/rdmaio"

	"github.com/rs/zerolog"
)

// Serve runs a replica of the named application until a signal stops it. With found it begins a new
// cluster although not all members answer. With leashed it also stops when standard input is
// closed. After ErrReload the caller starts the program again.
func (a *Application) Serve(name string, cfg *cluster.Config, found, leashed bool) error {
	if err := cluster.CheckSentinels(name, cfg.Members); err != nil {
		return err
	}
	zerolog.TimeFieldFormat = time.RFC3339Nano
	log := zerolog.New(os.Stderr).With().Timestamp().Int("replica", cfg.ID).Logger()
	if err := ending.CloseFirst(); err != nil {
		log.Warn().Err(err).Msg("the watchdog process did not start: if this replica is killed, its clients " +
			"notice it later")
	}
	defer ending.Release()
	on, err := cfg.Replica()
	if err != nil {
		return err
	}
	self, err := cfg.Listening(&on)
	if err != nil {
		return err
	}
	if err := cfg.CheckAccess(name, self); err != nil {
		return err
	}
	on.Provider.TLS, err = cfg.TransportTLS()
	if err != nil {
		return err
	}
	cfg.Follow(nil)
	on.MembersChanged = func(list replica.Membership) {
		cfg.Follow(membership.Of(list.Members))
		log.Info().Uint64("version", list.Version).Int("members", len(list.Members)).Stringer("voters", list.Seats()).
			Strs("file_differences", cfg.Differences()).Msg("a list of members is in effect")
	}
	on.Found = found
	on.Waits = func(why string) { log.Info().Str("commands", cluster.Commands(name)).Msg(why) }
	on.Damaged = func(why error, from int) {
		if from == 0 {
			log.Error().Err(why).Msg("the journal is damaged; check the disk")
			return
		}
		log.Warn().Err(why).Int("repaired_from", from).Msg("the journal was damaged, and is repaired; check the disk")
	}
	on.Connection = func(peer rdmaio.NodeID, what string) { log.Info().Int("peer", int(peer)).Msg(what) }
	on.SetAside = func(a journal.Aside) {
		log.Warn().Str("folder", a.Folder).Uint64("first_entry", a.First).Uint64("last_entry", a.Last).Str("why", a.Why).Msg("entries were set aside")
	}
	on.InForce = func(durability string) {
		log.Info().Str("in_force", durability).Msg("the durability in effect has changed")
	}
	on.Notice = func(e consensus.Event) {
		log.Info().Str("event", fmt.Sprint(e.Kind)).Str("role", fmt.Sprint(e.Role)).Int("peer", int(e.Peer)).Msg(e.Reason)
	}
	on.StateTaken = func(t replica.Transfer, err error) {
		log.Err(err).Int("from", t.From).Int64("bytes", t.Bytes).Dur("took", t.Took).Msg("state of another replica")
	}
	names.Recall(names.File(cfg.Dir, cfg.ID))
	clients, err := names.Listen(self.Clients)
	if err != nil {
		return fmt.Errorf("clients: %w", err)
	}
	defer clients.Close()
	if clients, err = listenTLS(clients, &cfg.Redis); err != nil {
		return err
	}
	var sentinel net.Listener
	if self.Sentinel != "" {
		if sentinel, err = names.Listen(self.Sentinel); err != nil {
			return fmt.Errorf("sentinel: %w", err)
		}
		defer sentinel.Close()
		if sentinel, err = listenTLS(sentinel, &cfg.Redis); err != nil {
			return err
		}
	}
	others, err := names.Listen(self.State)
	if err != nil {
		return fmt.Errorf("state: %w", err)
	}
	defer others.Close()
	app, err := a.open(cfg, os.Stderr)
	if err != nil {
		return err
	}
	defer app.Close()
	r, err := replica.Open(on, app)
	if err != nil {
		return err
	}
	served := app.Attach(r)
	served.Limit(a.ClientLimit(cfg))
	if err := watch(app, cfg, log); err != nil {
		return err
	}
	members := memberRoutes(&membership.Host{Program: cfg.Program(name), Cluster: cfg.Cluster, Replica: r}, cfg)
	go func() { _ = http.Serve(others, handler(app, cfg, r, served, members)) }()
	go func() { _ = served.Serve(clients, replica.Forward, app.Serve) }()
	if app, isRedis := app.(*redis.Application); isRedis && sentinel != nil {
		go app.ServeSentinel(sentinel)
	}
	var asked atomic.Bool // to stop
	go func() {
		ctx, stop := cli.UntilSignalled()
		defer stop()
		if leashed {
			go func() {
				_, _ = io.Copy(io.Discard, os.Stdin)
				stop()
			}()
		}
		<-ctx.Done()
		asked.Store(true)
		r.Stop()
	}()
	err = r.Run()
	if errors.Is(err, ErrReload) && asked.Load() {
		return nil
	}
	if errors.Is(err, replica.ErrRemoved) {
		log.Info().Msg(err.Error())
		return nil
	}
	var start replica.StartError
	if errors.As(err, &start) || errors.Is(err, ErrReload) || err == nil {
		return err
	}
	return cli.Failed(fmt.Errorf("replica %d has ended: %w", cfg.ID, err))
}

// watch begins to watch the program behind the application, if there is one.
func watch(app server, cfg *cluster.Config, log zerolog.Logger) error {
	w, is := app.(watched)
	timeout, err := cfg.HungAfter()
	if !is || err != nil {
		return err
	}
	go watchForLoss(w.Behind(), cfg, log)
	go w.Behind().Watch(behind.Watch{
		Probe: w.Probe, Timeout: timeout, Successors: func() []int { return behind.Successors(cfg.ID, cfg.Voters()) },
		Log: func(trouble string) {
			if trouble == "" {
				log.Info().Msg("the server works again")
			} else {
				log.Warn().Msg(trouble)
			}
		},
	})
	return nil
}

// handler answers other replicas, and questions about the status.
func handler(app server, cfg *cluster.Config, r *replica.Replica, served *replica.Clients, members http.Handler) http.Handler {
	routes := http.NewServeMux()
	routes.Handle("/", served.Handler(app.Serve))
	routes.Handle("/v1/application", r.Guard(applicationStatus(app, cfg)))
	routes.Handle(cluster.MemberPath, r.Guard(members))
	routes.Handle(membership.SettingsPath, r.Guard(members))
	return routes
}

func applicationStatus(app server, cfg *cluster.Config) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		trouble := ""
		if w, is := app.(watched); is {
			trouble = w.Behind().Trouble()
		}
		s, err := app.Status(q.URL.Query().Has("digest") && trouble == "")
		if trouble != "" {
			s.Trouble, s.Serving = cmp.Or(s.Trouble, trouble), false
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		s.FileDifferences = cfg.Differences()
		s.Version, s.Revision, s.Modified = release.Version, release.Built().Revision, release.Built().Changed
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(s)
	})
}

// listenTLS makes a listener's clients use TLS, if there is a certificate.
func listenTLS(l net.Listener, r *cluster.Redis) (net.Listener, error) {
	if r.Certificate == "" && r.Key == "" {
		return l, nil
	}
	pair, err := pemfile.ReadPair(r.Certificate, r.Key)
	if err != nil {
		return nil, fmt.Errorf("tls_certificate and tls_key: %w", err)
	}
	c := &tls.Config{Certificates: []tls.Certificate{pair}, MinVersion: tls.VersionTLS12}
	if r.ClientCA != "" {
		authorities, err := pemfile.ReadCertificates(r.ClientCA)
		if err != nil {
			return nil, fmt.Errorf("tls_client_ca: %w", err)
		}
		c.ClientCAs, c.ClientAuth = authorities.Pool(), tls.RequireAndVerifyClientCert
	}
	return tls.NewListener(l, c), nil
}
