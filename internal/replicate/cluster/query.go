package cluster

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"exchange/consensus/replica"
	"exchange/internal/cli/textfile"
)

// Report is what one replica answers.
type Report struct {
	Member
	Error       string          `json:"error,omitempty"`
	Replica     *replica.Status `json:"replica,omitempty"`
	Application *Application    `json:"application,omitempty"`
}

// Application is the status of a replica's application.
type Application struct {
	// of the program replicate: its version, its commit, and whether the source had other changes
	Version  string `json:"version,omitempty"`
	Revision string `json:"revision,omitempty"`
	Modified bool   `json:"modified,omitempty"`

	Serving   bool  `json:"serving"`              // it serves clients
	Clients   int64 `json:"clients"`              // connected at present
	ServerPID int   `json:"server_pid,omitempty"` // of the unmodified server
	// why the replica cannot lead: its server hangs, or has lost data; empty: the server works
	Trouble string `json:"server_trouble,omitempty"`
	// the server's product and version, like "redis 7.0.15", and the version of its snapshots
	Server       string `json:"server_version,omitempty"`
	ServerFormat int    `json:"server_format,omitempty"`
	// how far its state is; equal offsets have equal digests, unless Keys differs
	Offset uint64 `json:"offset"`
	Digest string `json:"digest,omitempty"` // of all data, if it was asked for
	// digest of the keys alone, from a cache: its replicas evict and expire items independently
	Keys string `json:"keys_digest,omitempty"`
	// how the replica's file differs from the members in force
	FileDifferences []string `json:"file_differences,omitempty"`
	// from the proposal of an entry to its decision; 0: there was none
	Replicate int64 `json:"replicate_p50_ns"`
	// from the execution at the unmodified server to the decision
	Decide int64 `json:"decide_p50_ns"`
}

// Survey is the status of a cluster.
type Survey struct {
	Leader   int      `json:"leader"` // the replica that serves clients; 0: none
	Replicas []Report `json:"replicas"`
}

const (
	askTimeout    = time.Second
	digestTimeout = 5 * time.Minute
)

// Ask asks all replicas at once. With digest they also compute one of all their data.
func (c *Config) Ask(digest bool) Survey {
	members, header := c.Current(), c.header()
	s := Survey{Replicas: make([]Report, len(members))}
	var all sync.WaitGroup
	for i, m := range members {
		all.Go(func() { s.Replicas[i] = c.askOne(m, header, digest) })
	}
	all.Wait()
	for _, r := range s.Replicas {
		if r.Application != nil && r.Application.Serving {
			s.Leader = r.ID
		}
	}
	return s
}

// header shows the cluster's secrets and id.
func (c *Config) header() http.Header {
	header := http.Header{}
	(&replica.Config{Cluster: c.Cluster, Secrets: c.secrets()}).Authorize(header)
	if c.clusterID != "" {
		header.Set(replica.ClusterHeader, c.clusterID)
	}
	return header
}

func (c *Config) askOne(m Member, header http.Header, digest bool) Report {
	r := Report{Member: m, Replica: new(replica.Status), Application: new(Application)}
	client := http.Client{Timeout: askTimeout, Transport: &http.Transport{DisableKeepAlives: true}}
	err := get(&client, header, m.State, "/v1/replica", r.Replica)
	if err == nil && (c.clusterID == "" || r.Replica.ClusterID == "") { // no id was compared
		var named struct{ Cluster string }
		if get(&client, header, m.State, "/v1/state/members?list", &named) == nil && named.Cluster != c.Cluster {
			err = fmt.Errorf("%s belongs to the cluster %q, not to %q", m.State, named.Cluster, c.Cluster)
		}
	}
	request := "/v1/application"
	if digest { // only a replica that has just answered gets this much time
		request, client.Timeout = request+"?digest=1", digestTimeout
	}
	if err == nil {
		err = get(&client, header, m.State, request, r.Application)
	}
	if err != nil {
		return Report{Member: m, Error: err.Error()}
	}
	return r
}

func get(client *http.Client, header http.Header, address, path string, into any) error {
	q, err := http.NewRequest(http.MethodGet, "http://"+address+path, nil)
	if err != nil {
		return err
	}
	q.Header = header
	answer, err := client.Do(q)
	if err != nil {
		return fmt.Errorf("no answer at %s", address)
	}
	defer answer.Body.Close()
	if answer.StatusCode == http.StatusForbidden {
		return fmt.Errorf("%s refuses the request; use a configuration with the secret or password of that replica", address)
	}
	if answer.StatusCode == http.StatusConflict {
		text, _ := io.ReadAll(io.LimitReader(answer.Body, 1<<10))
		return fmt.Errorf("%s: %s", address, textfile.Printable(strings.TrimSpace(string(text))))
	}
	if answer.StatusCode != http.StatusOK {
		return fmt.Errorf("%s answers %s", address, answer.Status)
	}
	return json.NewDecoder(answer.Body).Decode(into)
}

// Fit tells whether the replica could lead: it votes, has the state, and its server works.
func (r *Report) Fit() bool {
	return r.Error == "" && r.Replica.Voter && r.Replica.State && r.Application.Trouble == ""
}

// lacksLeader tells whether the replica votes, and knows no leader.
func (r Report) lacksLeader() bool { return r.Error == "" && r.Votes() && r.Replica.Leader == 0 }

// Ready tells whether one replica serves clients, and all are fit to.
func (s *Survey) Ready() bool {
	for _, r := range s.Replicas {
		if r.Votes() && !r.Fit() {
			return false
		}
	}
	return s.Leader != 0
}

// Why says what is missing until the cluster is ready.
func (s *Survey) Why() string {
	var why []string
	for _, r := range s.Replicas {
		switch {
		case r.Error != "":
			why = append(why, fmt.Sprintf("replica %d: %s", r.ID, r.Error))
		case r.Application.Trouble != "":
			why = append(why, fmt.Sprintf("replica %d: %s", r.ID, r.Application.Trouble))
		case !r.Replica.State:
			why = append(why, fmt.Sprintf("replica %d waits for its state (%s)", r.ID, r.Replica.Reason))
		case !r.Replica.Voter:
			why = append(why, strings.TrimSuffix(fmt.Sprintf("replica %d does not vote yet (%s)", r.ID, r.Replica.Reason), " ()"))
		case r.lacksLeader() && s.Leader != 0:
			why = append(why, fmt.Sprintf("replica %d does not know the leader yet", r.ID))
		}
	}
	if s.Leader == 0 {
		why = append(why, "no replica serves clients")
	}
	return strings.Join(why, "; ")
}

// Differ names two replicas that have different data at the same offset; 0: there are none.
func (s *Survey) Differ() (one, other int) {
	return s.differing(func(_, _ *Application) bool { return true })
}

// Conflict is Differ, except for caches with different keys: eviction and expiry explain those.
func (s *Survey) Conflict() (one, other int) {
	return s.differing(func(a, b *Application) bool { return a.Keys == b.Keys || a.Keys == "" || b.Keys == "" })
}

// differing names the first two replicas with the same offset and a difference that counts.
func (s *Survey) differing(counts func(a, b *Application) bool) (one, other int) {
	digested := slices.DeleteFunc(slices.Clone(s.Replicas), func(r Report) bool {
		return r.Application == nil || r.Application.Digest == ""
	})
	for i, first := range digested {
		for _, second := range digested[i+1:] {
			a, b := first.Application, second.Application
			if a.Offset == b.Offset && a.Digest != b.Digest && counts(a, b) {
				return first.ID, second.ID
			}
		}
	}
	return 0, 0
}
