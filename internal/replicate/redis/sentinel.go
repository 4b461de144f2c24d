package redis

import (
	"crypto/sha1"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"exchange/consensus/replica"
	"exchange/internal/replicate/cluster"
)

// sentinel answers the queries of Redis Sentinel from what this replica knows. The master is the
// leader, and its name is the cluster's. An answer that is out of date costs a client one more try
// at most, since every replica forwards to the leader.
type sentinel struct {
	peers  *peers
	cfg    *cluster.Config
	status func() replica.Status
	master atomic.Pointer[master]
	known  sync.Map // members by id, also those that were removed: one of them may be the old master
	// ownPort is the port of the address sentinel, or 0.
	ownPort      atomic.Int64
	lastClientID atomic.Int64
}

// master is the last leader that this replica knew.
type master struct {
	id       int // 0: there was none yet
	epoch    int
	replaced chan struct{}
}

const (
	switchChannel  = "+switch-master"
	replicaChannel = "+slave"
	// masterEvery is how soon a new leader is announced.
	masterEvery = 10 * time.Millisecond
)

func newSentinel(r *replica.Replica, p *peers) *sentinel {
	s := &sentinel{peers: p, cfg: p.cfg, status: r.Status}
	s.master.Store(&master{replaced: make(chan struct{})})
	go func() {
		for ; !r.Stopping(); time.Sleep(masterEvery) {
			if last, id := s.master.Load(), s.status().Leader; id != 0 && id != last.id {
				s.address(id) // it is known from now on
				s.master.Store(&master{id: id, epoch: last.epoch + 1, replaced: make(chan struct{})})
				close(last.replaced)
			}
		}
	}()
	return s
}

// ServeSentinel answers like a Sentinel on every connection of a listener, until the listener is
// closed. These connections count towards the limit of clients.
func (a *Application) ServeSentinel(l net.Listener) {
	a.sentinel.ownPort.Store(portOf(l.Addr()))
	_ = a.clients.Serve(l, replica.Forward, a.Serve)
}

func portOf(address net.Addr) int64 { return int64(address.(*net.TCPAddr).Port) }

// intercept answers a client of the Sentinel's own port. It passes any other client on to the
// leader, and takes that client back if its commands turn out to be meant for a Sentinel.
func (s *sentinel) intercept(conn net.Conn, pass func(net.Conn)) {
	if portOf(conn.LocalAddr()) == s.ownPort.Load() {
		client := sentinelClient{sentinel: s, conn: conn, atOwnPort: true}
		client.serve()
		return
	}
	c := &caller{Conn: conn}
	pass(c)
	c.mu.Lock()
	conn, asks, inStep := c.Conn, c.asks, c.answered == c.greeted
	client := sentinelClient{sentinel: s, conn: conn, in: c.held, resp3: c.resp3}
	c.mu.Unlock()
	defer conn.Close()
	if asks && inStep {
		client.serve()
	}
}

// address is where clients reach a member.
func (s *sentinel) address(id int) (host, port string) {
	members := s.cfg.Current()
	if at := slices.IndexFunc(members, func(m cluster.Member) bool { return m.ID == id }); at >= 0 {
		s.known.Store(id, members[at])
	}
	last, _ := s.known.Load(id)
	m, _ := last.(cluster.Member)
	return reachable(m, m.Clients)
}

// reachable splits an address of a member, and puts the member's host in place of a wildcard.
func reachable(m cluster.Member, address string) (host, port string) {
	host, port, _ = net.SplitHostPort(address)
	if at, err := netip.ParseAddr(host); host == "" || err == nil && at.IsUnspecified() {
		host, _, _ = net.SplitHostPort(m.State)
	}
	return host, port
}

func (s *sentinel) runID(id int) string {
	return fmt.Sprintf("%x", sha1.Sum(fmt.Append(nil, s.cfg.Cluster, " ", id)))
}

// switched is the message about a new master.
func (s *sentinel) switched(from, to int) string {
	oldHost, oldPort := s.address(from)
	host, port := s.address(to)
	return s.cfg.Cluster + " " + oldHost + " " + oldPort + " " + host + " " + port
}

// demoted returns the message that says that the old master is a replica of the new master.
func (s *sentinel) demoted(from, to int) string {
	oldHost, oldPort := s.address(from)
	host, port := s.address(to)
	return fmt.Sprintf("slave %s %s %s @ %s %s %s", net.JoinHostPort(oldHost, oldPort), oldHost, oldPort,
		s.cfg.Cluster, host, port)
}

// leader is the present one, or the last one while there is none; 0: there was none yet.
func (s *sentinel) leader() (id int, present bool) {
	if now := s.status(); now.Leader != 0 {
		return now.Leader, true
	}
	return s.master.Load().id, false
}

// query answers the command SENTINEL.
func (s *sentinel) query(words []string, atOwnPort bool) any {
	if len(words) < 2 {
		return errReply("ERR wrong number of arguments for 'sentinel' command")
	}
	leader, present := s.leader()
	kind := upper([]byte(words[1]))
	known := len(words) == 3 && words[2] == s.cfg.Cluster && leader != 0
	switch kind {
	case "MYID":
		return s.runID(s.cfg.ID)
	case "MASTERS", "PRIMARIES":
		if leader == 0 {
			return []any{}
		}
		return []any{s.describeMaster(leader, present)}
	case "GET-MASTER-ADDR-BY-NAME", "GET-PRIMARY-ADDR-BY-NAME":
		if !known {
			return nil
		}
		host, port := s.address(leader)
		return []any{host, port}
	case "MASTER", "PRIMARY", "REPLICAS", "SLAVES", "SENTINELS", "CKQUORUM":
	default:
		return errReply("ERR this SENTINEL subcommand is refused: replicate decides who leads, and answers queries only")
	}
	switch {
	case !known:
		return errReply("ERR No such master with that name")
	case kind == "MASTER" || kind == "PRIMARY":
		return s.describeMaster(leader, present)
	case kind == "SENTINELS" && atOwnPort:
		return s.describeOthers(s.cfg.ID, sentinelAddress, "sentinel")
	case kind == "SENTINELS":
		return s.describeOthers(s.cfg.ID, clientsAddress, "sentinel")
	case kind != "CKQUORUM":
		host, port := s.address(leader)
		return s.describeOthers(leader, clientsAddress, "slave", "role-reported", "slave",
			"master-host", host, "master-port", port, "master-link-status", "ok", "slave-priority", "100")
	case s.status().Majority:
		return simple("OK a majority of the replicas is reachable")
	}
	return errReply("NOQUORUM no majority of the replicas is reachable")
}

func (s *sentinel) describe(id int, name, host, port, flags string) fields {
	return fields{"name", name, "ip", host, "port", port, "runid", s.runID(id), "flags", flags}
}

func (s *sentinel) describeMaster(id int, present bool) fields {
	flags, others := "master", strconv.Itoa(len(s.cfg.Current())-1)
	if !present {
		flags = "s_down,master"
	}
	host, port := s.address(id)
	return append(s.describe(id, s.cfg.Cluster, host, port, flags), "role-reported", "master",
		"config-epoch", strconv.Itoa(s.master.Load().epoch), "num-slaves", others, "num-other-sentinels", others,
		"quorum", strconv.Itoa(len(s.cfg.Voters())/2+1))
}

func clientsAddress(m cluster.Member) string  { return m.Clients }
func sentinelAddress(m cluster.Member) string { return m.Sentinel }

// describeOthers lists the members that have a kind of address, except for one member.
func (s *sentinel) describeOthers(but int, address func(cluster.Member) string, role string, more ...any) []any {
	all := []any{}
	for _, m := range s.cfg.Current() {
		flags := role
		if s.peers.isDown(m.ID) {
			flags = "s_down," + role
		}
		if m.ID != but && address(m) != "" {
			host, port := reachable(m, address(m))
			all = append(all, append(s.describe(m.ID, net.JoinHostPort(host, port), host, port, flags), more...))
		}
	}
	return all
}

// info answers INFO.
func (s *sentinel) info() string {
	text := "# Server\r\nredis_mode:sentinel\r\nrun_id:" + s.runID(s.cfg.ID) + "\r\n\r\n# Sentinel\r\n"
	leader, present := s.leader()
	if leader == 0 {
		return text + "sentinel_masters:0\r\n"
	}
	status := map[bool]string{true: "ok", false: "sdown"}[present]
	return text + fmt.Sprintf("sentinel_masters:1\r\nmaster0:name=%s,status=%s,address=%s,slaves=%d,sentinels=%d\r\n",
		s.cfg.Cluster, status, net.JoinHostPort(s.address(leader)), len(s.cfg.Current())-1, len(s.cfg.Current()))
}
