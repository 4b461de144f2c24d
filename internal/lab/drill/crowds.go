package drill

import (
	"context"
	"fmt"
	"net"
	"runtime"
	"sync"
	"time"

	"exchange/internal/client"
	"exchange/internal/cluster"
	"exchange/internal/config"
	"exchange/internal/logon"
	"exchange/ouch/soupbin"
)

// crowdScenarios are about many clients, or bad ones, beside those whose orders are checked.
var crowdScenarios = []Scenario{
	{
		Name: "reconnect-storm", Short: fmt.Sprintf("kill -9 of the leader, and %d other FIX clients log on at that moment", stormClients()),
		crowd: stormClients(),
		market: func(c *config.Config) {
			cluster.SampleMarket(c)
			addStorm(c)
		},
		strike: func(s *scene, ctx context.Context, leader int) (int64, error) {
			at, err := s.cluster.Kill(leader, true)
			s.beginStorm(ctx)
			return at, err
		},
		mend: func(s *scene, leader int) error {
			if err := s.endStorm(); err != nil {
				return err
			}
			return s.cluster.Restart(leader)
		},
		within: func(r *Report) *Distribution { return &r.KillToFirstDecision },
	},
	{
		Name: "slow-consumer", Short: "readers of each replica's feed stop reading until all clients had answers; then they must get all of it",
		steady: true, harmless: true,
		strike: (*scene).stopReading,
	},
	{
		Name: "gateway-flood", Short: "connections, wrong passwords and garbage at all ports until all clients had answers",
		steady: true, harmless: true,
		strike: (*scene).flood,
	},
}

// stormClients is how many log on at once: 500 for each processor, at most 1,000.
func stormClients() int { return min(500*runtime.NumCPU(), 1000) }

const stormFirm = "STORM"

// addStorm adds the sessions of the clients that log on at once.
func addStorm(c *config.Config) {
	hash := logon.HashPassword(stormFirm, logon.PassingHashCost)
	c.Participants = append(c.Participants, stormFirm)
	for i := range stormClients() {
		name := fmt.Sprintf("%s%d", stormFirm, i+1)
		c.FIXSessions = append(c.FIXSessions, config.FIXSession{Sender: name, Target: cluster.Target, Participant: stormFirm, Username: name, Password: stormFirm, PasswordHash: hash, MayReset: true})
	}
}

// storm is many clients that are logging on.
type storm struct {
	clients []*client.Client
	end     context.CancelFunc
	work    sync.WaitGroup
}

func (s *scene) beginStorm(ctx context.Context) {
	running, end := context.WithCancel(ctx)
	s.storm = &storm{end: end}
	file := s.cluster.Describe()
	for _, session := range file.FIXSessions {
		if session.Username != session.Sender || session.Password != stormFirm {
			continue
		}
		c := client.New(client.Options{Credentials: client.Credentials(session), Addresses: file.Addresses(cluster.Replica.FIXAddress), AdoptNumbers: true, SentMessages: 16})
		s.storm.clients = append(s.storm.clients, c)
		s.storm.work.Go(func() { c.Run(running) })
	}
}

// endStorm waits until all are logged on, and lets them log out.
func (s *scene) endStorm() error {
	defer func() {
		s.storm.end()
		s.storm.work.Wait()
	}()
	patience, cancel := context.WithTimeout(context.Background(), s.o.Patience)
	defer cancel()
	up := 0
	err := s.wait(patience, func() bool {
		up = 0
		for _, c := range s.storm.clients {
			if c.Up() {
				up++
			}
		}
		return up == len(s.storm.clients)
	}, "the clients do not all come back")
	if err != nil {
		return fmt.Errorf("%w: %d of %d are logged on", err, up, len(s.storm.clients))
	}
	return nil
}

// slowReaders is how many readers of each replica's feed stop reading, and slowBuffer what the
// system takes for each meanwhile: less than the feed has, and enough to read the rest fast.
const (
	slowReaders = 4
	slowBuffer  = 64 << 10
)

// stopReading has readers ask for the whole feed and read none of it for a while. Then each has to
// get everything up to that moment, over as many connections as it takes.
func (s *scene) stopReading(ctx context.Context, _ int) (int64, error) {
	at := cluster.Monotonic()
	file := s.cluster.Describe()
	feeds := file.Addresses(cluster.Replica.ITCHAddress)
	type reader struct {
		conn   net.Conn
		client soupbin.Client
		at     int
	}
	var all []*reader
	for i := range feeds {
		for range slowReaders {
			r := &reader{conn: dial(ctx, feeds[i]), client: soupbin.MakeClient(soupbin.Session{}, 1), at: i}
			if r.conn == nil {
				return 0, fmt.Errorf("connect to the feed at %s: no connection", feeds[i])
			}
			defer r.conn.Close()
			if tcp, ok := r.conn.(*net.TCPConn); ok {
				_ = tcp.SetReadBuffer(slowBuffer)
			}
			if _, err := r.conn.Write(r.client.Login(nil, "drill", "", time.Now().UnixNano())); err != nil {
				return 0, err
			}
			all = append(all, r)
		}
	}
	if err := s.moreAnswers(ctx); err != nil {
		return 0, err
	}
	s.feed.mu.Lock()
	upTo := uint64(s.feed.content.len - 1)
	s.feed.mu.Unlock()
	reading, end := context.WithCancel(ctx)
	defer end()
	var work sync.WaitGroup
	first := s.feed.join(len(all))
	for i, r := range all {
		work.Go(func() {
			stop := context.AfterFunc(reading, func() { r.conn.Close() })
			s.feed.read(r.conn, &r.client, first+i)
			stop()
			s.feed.follow(reading, &r.client, first+i, r.at, feeds)
		})
	}
	err := s.feed.complete(ctx, first, upTo)
	end()
	work.Wait()
	s.feed.mu.Lock()
	defer s.feed.mu.Unlock()
	s.feed.reached = s.feed.reached[:first]
	if err != nil { // the readers have left
		err = fmt.Errorf("a reader that had stopped does not get the whole feed: %w", err)
	}
	return at, err
}

func (s *scene) flood(ctx context.Context, _ int) (int64, error) {
	at := cluster.Monotonic()
	bad := &badScene{file: s.cluster.Describe()}
	acting, end := context.WithCancel(ctx)
	var work sync.WaitGroup
	for _, act := range []func(context.Context, *badScene){silentConnections, reconnects, wrongPasswords, garbage} {
		work.Go(func() { act(acting, bad) })
	}
	defer func() {
		end()
		work.Wait()
	}()
	for range floodRounds {
		if err := s.moreAnswers(ctx); err != nil {
			return 0, err
		}
	}
	return at, nil
}

// floodRounds is how many windows of requests each client has answered during a flood.
const floodRounds = 20
