package marketdata

import (
	"cmp"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"exchange/marketdata/feed"
	"exchange/marketdata/internal/soupport"
	"exchange/ouch/soupbin"
)

// ServerConfig holds the settings of a Server; zero means the default.
type ServerConfig struct {
	// Username and Password that a login must have; both empty: any login is taken.
	Username, Password string
	// MaxConnections bounds the connections at once (default 256); one more is closed at once.
	MaxConnections int
	// WriteTimeout is how long a client may take nothing before it is cut (default 10 s). It can
	// log in again and go on.
	WriteTimeout time.Duration
	// Closed, if not nil, is told why each connection ended. It must not block.
	Closed func(remote net.Addr, why error)
}

const (
	defaultMaxConnections = 256
	// tickInterval is how often a connection looks at its timers.
	tickInterval = 250 * time.Millisecond
	// sendBuffer is how much of the store goes into one write, replayBuffer of old messages.
	sendBuffer   = 64 << 10
	replayBuffer = 16 << 10
)

// Why a connection of a Server ended.
var (
	ErrTooManyConnections = errors.New("too many connections: the limit is reached")
	ErrLoginRefused       = soupport.ErrLoginRefused
	ErrLoggedOut          = errors.New("the client logged out")
	ErrEndOfSession       = errors.New("the session is over")
	ErrServerClosed       = soupport.ErrClosed
	ErrSuspended          = errors.New("the server is suspended")
	ErrTooSlow            = errors.New("the client is too slow: its next message is no longer kept")
)

// Server serves a store over SoupBinTCP: a login names the next number wanted, and the stream goes
// on from there.
type Server struct {
	store *feed.Store
	port  *soupport.Port[*connection]
	// tick is tickInterval, but for tests of what must not wait for it.
	tick time.Duration

	session  atomic.Pointer[soupbin.Session]
	ended    atomic.Bool
	earlier  atomic.Pointer[map[soupbin.Session]*feed.Store] // see SetEndedSessions
	follower *feed.Follower
	closing  sync.Once
}

// NewServer makes a server of the store. Logins are refused until SetSession. It takes one of the
// store's followers.
func NewServer(store *feed.Store, config ServerConfig) (*Server, error) {
	s := &Server{store: store, tick: tickInterval}
	s.port = soupport.New(soupport.Config{
		Username: config.Username, Password: config.Password, WriteTimeout: config.WriteTimeout, Closed: config.Closed,
		MaxConnections: cmp.Or(max(config.MaxConnections, 0), defaultMaxConnections), ErrTooMany: ErrTooManyConnections,
	}, s.newConnection)
	var err error
	s.follower, err = store.FollowExpress(s.expressly, s.wakeAll)
	if err != nil {
		return nil, err
	}
	return s, nil
}

// SetSession names the session, from replicated state: the same on every replica. From now on
// logins are taken.
func (s *Server) SetSession(session soupbin.Session) { s.session.Store(&session) }

// SetEndedSessions replaces the ended sessions that a login may name: it gets the rest of that
// session, and End of Session. The server's own session is passed over. The map must not change
// afterwards.
func (s *Server) SetEndedSessions(stores map[soupbin.Session]*feed.Store) { s.earlier.Store(&stores) }

// sessionFor gives the session that a login is for, and its store.
func (s *Server) sessionFor(l *soupbin.Login, active soupbin.Session) (soupbin.Session, *feed.Store) {
	if ended := s.earlier.Load(); ended != nil && l.Session != active && (*ended)[l.Session] != nil {
		return l.Session, (*ended)[l.Session]
	}
	return active, s.store
}

// EndSession sends every client what is left, then End of Session, and closes its connection; and
// so it does with those that log in later, since they may have missed something. Nothing may be
// appended to the store any more.
func (s *Server) EndSession() {
	s.ended.Store(true)
	s.wakeAll()
}

// Suspend closes every connection and refuses logins, with the reason in a debug packet, until
// Resume: what this server has may be out of date, and a client cannot tell that from a quiet
// market.
func (s *Server) Suspend(why string) {
	s.port.Suspended.Store(&why)
	s.port.Each(func(c *connection) { c.suspend(why) })
}

// Resume takes logins again.
func (s *Server) Resume() { s.port.Suspended.Store(nil) }

// Connections counts the clients.
func (s *Server) Connections() (n int) {
	s.port.Each(func(*connection) { n++ })
	return n
}

// Serve takes connections until Close or an error of the listener, which it owns. It may be called
// for several listeners.
func (s *Server) Serve(l net.Listener) error { return s.port.Serve(l) }

// Close closes the listeners and every connection, and waits until all is over.
func (s *Server) Close() {
	s.port.Close()
	s.closing.Do(s.follower.Close)
}

// wakeAll wakes the connections that wait. It is the store's follower: a connection that has
// nothing to send arms itself, then the follower, then looks once more, so whoever publishes after
// that look wakes it here.
func (s *Server) wakeAll() { s.port.Each((*connection).wakeIfArmed) }

// expressConnections is up to how many connections the writer of the store sends new messages to
// itself.
const expressConnections = 2

// expressly sends what is new on the thread of the store's writer, if connections and messages are
// few: to wake a connection's writer costs more than the write. It tells whether all is on its way.
func (s *Server) expressly() bool {
	if !s.port.TryLock() {
		return false
	}
	defer s.port.Unlock()
	if len(s.port.Conns) > expressConnections || s.ended.Load() {
		return false
	}
	all := true
	for c := range s.port.Conns {
		all = c.expressly() && all
	}
	return all
}
