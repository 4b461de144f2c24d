// Package cluster has the configuration of replicas, runs clusters of processes on this host for
// demos, drills and benchmarks, and asks replicas for their status.
package cluster

import (
	"errors"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"exchange/consensus/replica"
	"exchange/internal/cli/datadir"
	"exchange/internal/cli/textfile"
	"exchange/internal/membership"

	"github.com/pelletier/go-toml/v2"
)

// Config is the configuration file of one replica. Everything except ID must be equal at all
// members.
type Config struct {
	Cluster        string `toml:"cluster" comment:"the same name at all members"`
	ID             int    `toml:"id" comment:"this replica, one of the members below"`
	Dir            string `toml:"dir" comment:"kept as long as the cluster; with the transport shm, replicas of one host share it"`
	Join           string `toml:"join,omitempty" comment:"for a host that joins a running cluster, in place of members: one member's state address"`
	Provider       string `toml:"provider" comment:"transport between the replicas: shm (one host), tcp or verbs; empty: shm, or tcp where shm cannot run"`
	Journal        string `toml:"journal" comment:"directory of this replica's journal; empty: journal-ID in dir"`
	Durability     string `toml:"durability" comment:"where a write is stored before its answer: disk, one-disk, memory, or none for no journal; empty: disk"`
	Heartbeat      string `toml:"heartbeat" comment:"interval at which replicas read each other's heartbeat; raise it on slow machines; empty: 7ms"`
	MaxClients     int    `toml:"max_clients" comment:"connections of clients at one replica; 0: 9000, with kv 256; fewer if ulimit -n is too low"`
	Secret         string `toml:"secret" comment:"replicas and status need it at the port state, which gives all data; empty: password of [redis], if that is set"`
	PreviousSecret string `toml:"previous_secret" comment:"also accepted, during a rolling restart that changes the secret or password"`
	ServerTimeout  string `toml:"server_timeout,omitempty" comment:"a leader hands over when its Redis or Memcached does not answer for this long; empty: 30s"`
	// Releases before 2.0 refuse this key, also in the settings for a host that joins.
	AllowNoCredentials bool `toml:"allow_no_credentials,omitempty" comment:"true: serve clients of other hosts without a password"`
	// Release 2.0 refuses these two keys in the same way.
	ReplicationTLS bool `toml:"replication_tls,omitempty" comment:"true: with the transport tcp, the port replication uses TLS, and admits only holders of the secret"`
	AllowPlain     bool `toml:"allow_plain,omitempty" comment:"true: allow replication without TLS at an address that other hosts reach; anybody who reaches it can then pose as a replica"`

	Members   []Member `toml:"members"`
	Redis     Redis    `toml:"redis"`
	Memcached Cache    `toml:"memcached"`

	inForce   *atomic.Pointer[[]Member] // nil: Members are in force
	clusterID string                    // of the cluster that a command means; empty: not known

	// Of a host that has joined: its membership.SettingsFile, and whether its own file leaves the
	// durability to the cluster.
	copyFile          string
	durabilityFollows bool
}

// Cache is what only the application memcached needs.
type Cache struct {
	Server string `toml:"server" comment:"path of memcached; empty: the one on PATH"`
	Memory int    `toml:"memory" comment:"for items, MB; 0: 64"`
}

// Member is one replica's addresses.
type Member struct {
	ID          int    `toml:"id" json:"id"`
	Voter       *bool  `toml:"voter,omitempty" json:"voter,omitempty" comment:"false: a non-voter, which has the data and forwards clients, but never leads"`
	Clients     string `toml:"clients" json:"clients" comment:"clients connect here"`
	State       string `toml:"state" json:"state" comment:"other replicas ask here for its state, by HTTP"`
	Replication string `toml:"replication" json:"replication" comment:"where its memory is reached (tcp, verbs)"`
	Sentinel    string `toml:"sentinel,omitempty" json:"sentinel,omitempty" comment:"optional, for Redis: clients in Sentinel mode ask here for the leader"`
}

// Redis is what only the application redis needs.
type Redis struct {
	Server      string   `toml:"server" comment:"path of redis-server; empty: the one on PATH"`
	Password    string   `toml:"password" comment:"clients send it with AUTH; empty: none"`
	Settings    []string `toml:"settings" comment:"lines of redis.conf, for example 'maxmemory 1gb'"`
	Certificate string   `toml:"tls_certificate" comment:"PEM files; with them, clients have to use TLS"`
	Key         string   `toml:"tls_key"`
	ClientCA    string   `toml:"tls_client_ca" comment:"clients need a certificate that this one signed; empty: they need none"`
	LetSleep    bool     `toml:"let_processors_sleep" comment:"while requests follow each other closely the host's processors are kept awake, which needs root; true: never"`
}

// ourTypes is what a person who writes a file has no use for in an error about it.
var ourTypes = regexp.MustCompile(`struct field \S+ of type `)

// ReadConfig reads a replica's configuration file.
func ReadConfig(path string) (*Config, error) {
	text, err := textfile.Read(path)
	if err != nil {
		return nil, fmt.Errorf("config: %w", err)
	}
	c := new(Config)
	if err = c.decode(text); err == nil {
		err = c.DataPaths(path).Resolve()
	}
	if err == nil && c.Join != "" {
		c, err = c.readJoined(text)
	}
	if err == nil {
		c.completeJournal()
		err = c.Check()
	}
	if err != nil {
		return nil, fmt.Errorf("config %s: %w", path, err)
	}
	return c, nil
}

// completeJournal gives the replica a journal in its directory, unless the file names another one,
// or asks for none.
func (c *Config) completeJournal() {
	if c.Journal == "" && c.Durability != replica.DurabilityNone {
		c.Journal = filepath.Join(c.Dir, journalName(c.ID))
	}
}

// DataPaths are the settings that may be relative in the file of the configuration.
func (c *Config) DataPaths(file string) datadir.Paths {
	return datadir.Paths{File: file, ID: c.ID, Dir: &c.Dir, Journal: &c.Journal}
}

// decode reads a text over the configuration.
func (c *Config) decode(text []byte) error {
	const keysShown = 100
	unknown, err := textfile.DecodeTOML(text, c)
	var wrong *toml.DecodeError
	switch {
	case len(unknown) > 0:
		var all []string
		for _, key := range unknown[:min(len(unknown), keysShown)] {
			all = append(all, fmt.Sprintf("line %d: unknown key %q", key.Line, key))
		}
		err = errors.New(strings.Join(all, "; "))
	case errors.As(err, &wrong):
		line, _ := wrong.Position()
		err = fmt.Errorf("line %d: %s: %s", line, strings.Join(wrong.Key(), "."), ourTypes.ReplaceAllString(strings.TrimPrefix(wrong.Error(), "toml: "), ""))
	}
	return err
}

// Check says what is wrong with the configuration: all of it.
func (c *Config) Check() error {
	var all []error
	choose := func(key, value string, from ...string) {
		if !slices.Contains(from, value) {
			all = append(all, fmt.Errorf("%s: %q; choose one of: %s", key, value, strings.Join(from[1:], ", ")))
		}
	}
	choose("provider", c.Provider, "", "shm", "tcp", "verbs")
	choose("durability", c.Durability, "", replica.DurabilityNone, replica.DurabilityMemory, replica.DurabilityOneDisk, replica.DurabilityDisk)
	// Changes of members may leave any number of voters.
	if on, _ := c.Replica(); len(c.Voters())%2 == 0 && c.Join == "" && membership.Stored(&on) == nil {
		n := len(c.Voters())
		all = append(all, fmt.Errorf("members: %d of them; an odd number is needed", n))
	}
	if _, err := c.Member(); err != nil {
		all = append(all, err)
	}
	if _, err := c.heartbeat(); err != nil {
		all = append(all, err)
	}
	if _, err := c.HungAfter(); err != nil {
		all = append(all, err)
	}
	all = append(all, c.checkSecrets())
	if c.MaxClients < 0 {
		all = append(all, fmt.Errorf("max_clients: %d; choose a positive number, or 0 for the default", c.MaxClients))
	}
	return errors.Join(append(all, c.checkAddresses(c.Members))...)
}

// checkAddresses says what is wrong with the addresses of members.
func (c *Config) checkAddresses(members []Member) error {
	var all []error
	users := map[string]string{}
	for _, m := range members {
		if m.Sentinel != "" && portOf(m.Sentinel) == portOf(m.Clients) {
			all = append(all, fmt.Errorf("sentinel of member %d: clients has the same port; choose another one", m.ID))
		}
		for _, a := range []struct{ key, address string }{
			{"clients", m.Clients}, {"state", m.State}, {"replication", m.Replication}, {"sentinel", m.Sentinel},
		} {
			name := fmt.Sprintf("%s of member %d", a.key, m.ID)
			if a.address == "" && a.key == "sentinel" {
				continue
			}
			if a.address == "" && a.key == "replication" && c.Provider != "tcp" && c.Provider != "verbs" {
				continue
			}
			if n := portOf(a.address); n < 1 || n > 65535 {
				all = append(all, fmt.Errorf("%s: %q is not HOST:PORT; write it like 127.0.0.1:6401", name, a.address))
			} else if other := users[a.address]; other != "" {
				all = append(all, fmt.Errorf("%s: %s is used by %s already", name, a.address, other))
			}
			users[a.address] = name
		}
	}
	return errors.Join(all...)
}

// portOf returns the port of HOST:PORT, or 0 if the address has another form.
func portOf(address string) int {
	_, port, _ := net.SplitHostPort(address)
	n, _ := strconv.Atoi(port)
	return n
}

// CheckSentinels refuses the address sentinel for an application that would not use it.
func CheckSentinels(application string, members []Member) error {
	for _, m := range members {
		if m.Sentinel != "" && application != "redis" {
			return fmt.Errorf("sentinel of member %d: only Redis has Sentinels; leave it out", m.ID)
		}
	}
	return nil
}

// heartbeat reads the setting; 0: there is none.
func (c *Config) heartbeat() (time.Duration, error) {
	if c.Heartbeat == "" {
		return 0, nil
	}
	d, err := time.ParseDuration(c.Heartbeat)
	if err != nil || d <= 0 {
		return 0, fmt.Errorf("heartbeat: %q; a duration is needed, like 7ms", c.Heartbeat)
	}
	return d, nil
}

// The default of server_timeout is that of Redis Sentinel.
const (
	defaultServerTimeout = 30 * time.Second
	minServerTimeout     = 100 * time.Millisecond
)

// HungAfter reads the setting server_timeout.
func (c *Config) HungAfter() (time.Duration, error) {
	if c.ServerTimeout == "" {
		return defaultServerTimeout, nil
	}
	d, err := time.ParseDuration(c.ServerTimeout)
	if err != nil || d < minServerTimeout {
		return 0, fmt.Errorf("server_timeout: %q; a duration of at least %v is needed, like 30s",
			c.ServerTimeout, minServerTimeout)
	}
	return d, nil
}

// Member is this replica's own entry.
func (c *Config) Member() (Member, error) {
	for _, m := range c.Members {
		if m.ID == c.ID {
			return m, nil
		}
	}
	return Member{}, fmt.Errorf("id %d is not among the members", c.ID)
}

// ClientAddresses lists where the members serve clients.
func ClientAddresses(members []Member) (addresses []string) {
	for _, m := range members {
		addresses = append(addresses, m.Clients)
	}
	return addresses
}

// Write writes the configuration with its comments.
func (c *Config) Write(w io.Writer) error { return toml.NewEncoder(w).Encode(c) }

// Bounds of the log: an entry holds more than an exchange's, since values are large.
const (
	logBytes   = 16 << 20
	maxPayload = 64 << 10
)

// Replica is the configuration for the host.
func (c *Config) Replica() (replica.Config, error) {
	r := replica.Config{
		Cluster: c.Cluster, ID: c.ID, Dir: c.Dir, Journal: c.Journal, Durability: c.Durability,
		LogBytes: logBytes, MaxPayload: maxPayload, Realtime: true, Secrets: c.secrets(),
		DurabilityFollows: c.durabilityFollows,
	}
	// A window would cost the leader a page fault for each 4 KiB that it writes. Without one,
	// permission takes longer to change hands: 60 ns for each page.
	r.Provider.Name, r.Provider.Window = c.Provider, logBytes
	var err error
	r.HeartbeatInterval, err = c.heartbeat()
	if err != nil {
		return r, err
	}
	r.Members, r.Join = c.Program("").Replicas(Listed(c.Members)), c.Join
	return r, nil
}
