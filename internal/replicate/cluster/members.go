package cluster

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"exchange/consensus/replica"
	"exchange/internal/cli/shell"
	"exchange/internal/cli/textfile"
	"exchange/internal/membership"
	"exchange/internal/wait"

	"github.com/pelletier/go-toml/v2"
)

// Config.Members is the list of the file. After the first change of members the cluster has a list
// of its own, and that one counts. Package membership changes it.

// MemberKeys are the keys of a member's addresses.
var MemberKeys = []string{"clients", "state", "replication", "sentinel"}

// Program describes an application for package membership.
func (c *Config) Program(application string) *membership.Program {
	return &membership.Program{
		Serve: "replicate " + application + " serve", JoinFlags: c.joinFlags, Keys: MemberKeys, ReadFile: readMembers,
		State: func(m membership.Member) string { return m.Addresses["state"] },
		Check: func(all []membership.Member, changed membership.Member) error {
			return errors.Join(c.checkAddresses(membersOf(all)), CheckSentinels(application, membersOf(all)),
				c.CheckAccess(application, membersOf([]membership.Member{changed})[0]))
		},
	}
}

// joinFlags returns the flags of serve --join for a new member whose host is laid out like this
// one. The secret itself is never printed.
func (c *Config) joinFlags(int) string {
	flags := "--dir " + shell.Path(c.Dir)
	if len(c.secrets()) > 0 {
		flags += " --cluster " + shell.Word(c.Cluster) + " --secret-file FILE"
	}
	return flags
}

// Votes tells whether the member may lead, and counts for majorities.
func (m Member) Votes() bool { return m.Voter == nil || *m.Voter }

// Listed returns the member as package membership has it.
func (m Member) Listed() membership.Member {
	addresses := map[string]string{"clients": m.Clients, "state": m.State, "replication": m.Replication,
		"sentinel": m.Sentinel}
	maps.DeleteFunc(addresses, func(_, address string) bool { return address == "" })
	return membership.Member{ID: m.ID, Voter: m.Votes(), Addresses: addresses}
}

// Listed is Member.Listed for a list.
func Listed(members []Member) (all []membership.Member) {
	for _, m := range members {
		all = append(all, m.Listed())
	}
	return all
}

func membersOf(list []membership.Member) (all []Member) {
	for _, l := range list {
		m := Member{ID: l.ID, Clients: l.Addresses["clients"], State: l.Addresses["state"], Replication: l.Addresses["replication"],
			Sentinel: l.Addresses["sentinel"]}
		if !l.Voter {
			m.Voter = new(false)
		}
		all = append(all, m)
	}
	return all
}

func readMembers(text []byte) (membership.List, error) {
	c := new(Config)
	text, err := textfile.Decode(text)
	if err == nil {
		err = c.decode(text)
	}
	return membership.List{Cluster: c.Cluster, Members: Listed(c.Members)}, err
}

// Follow makes a list the one in force; nil: that of the file. The first call comes before the
// configuration is shared between goroutines.
func (c *Config) Follow(list []membership.Member) {
	if c.inForce == nil {
		c.inForce = new(atomic.Pointer[[]Member])
	}
	if list != nil {
		c.inForce.Store(new(membersOf(list)))
	}
}

// Current lists the members in force. Any goroutine may call it, and none may change the list.
func (c *Config) Current() []Member {
	if c.inForce != nil && c.inForce.Load() != nil {
		return *c.inForce.Load()
	}
	return c.Members
}

// Voters lists the ids of the members in force that vote.
func (c *Config) Voters() (ids []int) {
	for _, m := range c.Current() {
		if m.Votes() {
			ids = append(ids, m.ID)
		}
	}
	return ids
}

// Differences describes how the file differs from the members in force.
func (c *Config) Differences() []string {
	if c.Join != "" {
		return nil
	}
	return membership.Differences(Listed(c.Members), Listed(c.Current()))
}

// Listening is this replica's own entry, with the port for clients that is in force.
func (c *Config) Listening(on *replica.Config) (Member, error) {
	self, err := c.Member()
	return membersOf([]membership.Member{c.Program("").Listening(on, self.Listed())})[0], err
}

// theSecret stands in the cluster's settings for a password that is also the cluster's secret. A
// host that joins has shown that it has it, and a secret is never sent.
const theSecret = "(the secret)"

// ClusterSettings returns what a member gives to a host that joins.
func (c *Config) ClusterSettings(h *membership.Host) ([]byte, error) {
	shared := *c
	if shared.Secret == "" && shared.Redis.Password != "" {
		shared.Redis.Password = theSecret
	}
	shared.Join, shared.Members, shared.Secret, shared.PreviousSecret = "", nil, "", ""
	var err error
	shared.Dir, err = filepath.Abs(c.Dir)
	if err != nil {
		return nil, err
	}
	own, err := toml.Marshal(&shared)
	if err != nil {
		return nil, err
	}
	return membership.Settings(own, c.copyFile, h)
}

// over reads the file of a host that joins over the cluster's settings.
func (c *Config) over(text, settings []byte) (*Config, error) {
	all := new(Config)
	if err := all.decode(settings); err != nil {
		return nil, fmt.Errorf("the cluster's settings: %w; run the same version as the members", err)
	}
	shared, join := all.Dir, cmp.Or(all.Join, c.Join)
	if all.Durability == replica.DurabilityNone && c.Journal != "" {
		all.Durability = ""
	}
	all.copyFile, all.durabilityFollows = membership.SettingsFile(c.Dir, c.ID), c.Durability == "" && c.Journal == ""
	if all.Redis.Password == theSecret {
		all.Redis.Password = c.Secret
	}
	err := all.decode(text)
	all.Join, all.Dir, all.Journal = join, c.Dir, c.Journal // they may have been relative
	all.completeJournal()
	if provider, _ := replica.BestProvider(); cmp.Or(all.Provider, provider) == "shm" {
		all.Dir = shared // the members find each other there
	}
	return all, err
}

// readJoined is ReadConfig for a file with the key join.
func (c *Config) readJoined(text []byte) (*Config, error) {
	settings, err := os.ReadFile(membership.SettingsFile(c.Dir, c.ID))
	if err != nil {
		return nil, fmt.Errorf("this host has not joined the cluster yet: %w; start it with serve", err)
	}
	return c.over(text, settings)
}

// Join gets the cluster's settings for a file with the key join, and waits until the host is a
// member. It does nothing for other files, and leaves their errors to ReadConfig.
func Join(ctx context.Context, application, path string, waits func(why string)) error {
	own := &Config{Cluster: application}
	text, err := textfile.Read(path)
	if err != nil || own.decode(text) != nil || own.Join == "" {
		return nil
	}
	if _, _, err := net.SplitHostPort(own.Join); err != nil || own.ID < 1 || own.ID > membership.MaxID || own.Dir == "" || len(own.Members) > 0 {
		return fmt.Errorf("config %s: a host that joins needs join as HOST:PORT, its id and its dir, and no members", path)
	}
	if err := own.DataPaths(path).Resolve(); err != nil {
		return fmt.Errorf("config %s: %w", path, err)
	}
	return own.Program(application).Join(ctx, membership.Joining{
		Own: replica.Config{Cluster: own.Cluster, ID: own.ID, Dir: own.Dir, Join: own.Join, Secrets: own.secrets(), Waits: waits},
		Host: func(settings []byte) (replica.Config, error) {
			all, err := own.over(text, settings)
			if err != nil {
				return replica.Config{}, err
			}
			return all.Replica()
		},
	})
}

// MemberPath begins the routes of the commands admin member.
const MemberPath = "/v1/member/"

// memberTimeout bounds one request to such a route.
const memberTimeout = time.Minute

// watchEvery is the pause between two surveys while such a request waits. A frozen leader closes no
// connection, so the request ends with errLeaderChanged when another replica leads.
const watchEvery = 250 * time.Millisecond

var errLeaderChanged = errors.New("the leader changed before it answered")

// AskMembers sends one request to the leader. A list comes from any member if there is no leader.
func (c *Config) AskMembers(verb string, query url.Values) (*membership.Progress, error) {
	survey := c.Ask(false)
	at := slices.IndexFunc(survey.Replicas, func(r Report) bool { return r.Error == "" && r.Replica.Current })
	if at < 0 && verb == "list" {
		at = slices.IndexFunc(survey.Replicas, func(r Report) bool { return r.Error == "" })
	}
	if at < 0 {
		return nil, fmt.Errorf("%w (%s)", membership.ErrNoLeader, survey.Why())
	}
	asked := survey.Replicas[at]
	ctx, stop := wait.While(watchEvery, 0, errLeaderChanged, func() bool {
		leader := c.Ask(false).Leader
		return leader == 0 || leader == asked.ID || !asked.Replica.Current
	})
	defer stop()
	q, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+asked.State+MemberPath+verb,
		strings.NewReader(query.Encode()))
	if err != nil {
		return nil, err
	}
	q.Header = c.header()
	q.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	answer, err := (&http.Client{Timeout: memberTimeout, Transport: &http.Transport{DisableKeepAlives: true}}).Do(q)
	var body []byte
	if err == nil {
		defer answer.Body.Close()
		body, err = io.ReadAll(answer.Body)
	}
	switch {
	case err != nil:
		return nil, membership.Again(err)
	case answer.StatusCode == http.StatusServiceUnavailable:
		return nil, membership.Again(errors.New(string(bytes.TrimSpace(body))))
	case answer.StatusCode != http.StatusOK:
		return nil, errors.New(string(bytes.TrimSpace(body)))
	}
	p := new(membership.Progress)
	if err := json.Unmarshal(body, p); err != nil {
		return nil, err
	}
	c.Follow(p.List().Members)
	return p, nil
}
