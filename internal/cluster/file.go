package cluster

import (
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sort"
	"strings"
	"time"

	"exchange/consensus/replica"
	"exchange/internal/apikey"
	"exchange/internal/cli/shell"
	"exchange/internal/cli/textfile"
	"exchange/internal/config"
	"exchange/internal/localcluster"
	"exchange/internal/ringlink"
)

// FileName is where a cluster on this host is described, in its directory.
const FileName = localcluster.FileName

// File is DIR/cluster.json: where everything of a running cluster is found. It is replaced as a
// whole whenever it changes.
type File struct {
	Cluster     string               `json:"cluster"`
	Demo        bool                 `json:"demo"` // false: of a drill or a measurement
	Provider    string               `json:"provider"`
	Durability  string               `json:"durability"`
	Leader      int                  `json:"leader"`
	Replicas    []Replica            `json:"replicas"`
	Instruments []config.Instrument  `json:"instruments"`
	FIXSessions []Session            `json:"fix_sessions"`
	OUCH        []Account            `json:"ouch_accounts"`
	Operator    *Account             `json:"operator,omitempty"`
	APIKeys     []apikey.Credentials `json:"api_keys,omitempty"`
	// Page is the URL of a demo's own page, below which are its routes /demo/.
	Page string `json:"page,omitempty"`
	// Certificate is the file with the certificate of a demo that listens on a network.
	Certificate string `json:"certificate,omitempty"`
	// NATS is the URL of a demo's NATS server.
	NATS string `json:"nats,omitempty"`
	// TLS is what clients need at the ports fix and ouch, or nil if those have no TLS. Only
	// Cluster.Describe sets it.
	TLS *tls.Config `json:"-"`

	// trust is set by SeenFrom.
	trust func() (*tls.Config, error)
}

// FileOf describes the cluster of a configuration: what is known without asking it.
func FileOf(cfg *config.Config) File {
	f := File{Cluster: cfg.Cluster, Provider: cfg.Provider, Durability: cfg.Durability, Instruments: cfg.Instruments, OUCH: []Account{}, FIXSessions: []Session{}}
	for _, m := range cfg.Current() {
		f.Replicas = append(f.Replicas, replicaOf(m))
		if m.ID == cfg.ID { // the others may have other directories, or be on other hosts
			f.Replicas[len(f.Replicas)-1].setRings(cfg.Gateway.Rings)
		}
	}
	for _, s := range cfg.FIXSessions {
		f.FIXSessions = append(f.FIXSessions, Session{s.Sender, s.Target, s.Username, s.Password})
	}
	for _, a := range cfg.OUCHAccounts {
		f.OUCH = append(f.OUCH, Account{a.Username, a.Password})
	}
	return f
}

func replicaOf(m config.Member) Replica {
	return Replica{
		ID: m.ID, NonVoter: !m.Votes(), FIX: m.FIX, OUCH: m.OUCH, ITCH: m.ITCH, Mold: m.Mold, MoldRequest: m.MoldRequest,
		Glimpse: m.Glimpse, HTTP: m.HTTP, Admin: m.Admin,
		FIXTLS: m.FIXTLS, OUCHTLS: m.OUCHTLS, ITCHTLS: m.ITCHTLS, GlimpseTLS: m.GlimpseTLS, HTTPTLS: m.HTTPTLS,
	}
}

// Replica is one replica's process and addresses.
type Replica struct {
	ID          int    `json:"id"`
	PID         int    `json:"pid"`
	Alive       bool   `json:"alive"`
	FIX         string `json:"fix"`
	OUCH        string `json:"ouch"`
	ITCH        string `json:"itch"`
	Mold        string `json:"mold"`
	MoldRequest string `json:"mold_request"`
	Glimpse     string `json:"glimpse"`
	HTTP        string `json:"http"`
	Admin       string `json:"admin,omitempty"`
	NonVoter    bool   `json:"non_voter,omitempty"`
	FIXTLS      string `json:"fix_tls,omitempty"`
	OUCHTLS     string `json:"ouch_tls,omitempty"`
	ITCHTLS     string `json:"itch_tls,omitempty"`
	GlimpseTLS  string `json:"glimpse_tls,omitempty"`
	HTTPTLS     string `json:"http_tls,omitempty"`
	FIXRing     string `json:"fix_ring,omitempty"`
	OUCHRing    string `json:"ouch_ring,omitempty"`
}

// setRings gives the replica the sockets of a setting gateway.rings.
func (r *Replica) setRings(dir string) {
	if dir != "" {
		r.FIXRing, r.OUCHRing = ringlink.Path(dir, r.ID, ringlink.FIX), ringlink.Path(dir, r.ID, ringlink.OUCH)
	}
}

// FIXAddress and the like pick one address, for File.Addresses.
func (r Replica) FIXAddress() string { return r.FIX }

// OUCHAddress is where orders are taken over OUCH.
func (r Replica) OUCHAddress() string { return r.OUCH }

// FIXRingAddress is the socket for FIX through shared memory, on the replica's host.
func (r Replica) FIXRingAddress() string { return r.FIXRing }

// OUCHRingAddress is the same for OUCH.
func (r Replica) OUCHRingAddress() string { return r.OUCHRing }

// ITCHAddress is where the feed is served over SoupBinTCP.
func (r Replica) ITCHAddress() string { return r.ITCH }

// GlimpseAddress is where snapshots of the books are given.
func (r Replica) GlimpseAddress() string { return r.Glimpse }

// MoldRequestAddress is where messages that were lost are asked for.
func (r Replica) MoldRequestAddress() string { return r.MoldRequest }

// HTTPAddress is where status is asked.
func (r Replica) HTTPAddress() string { return r.HTTP }

// Session is a FIX session as a client needs it.
type Session struct {
	Sender   string `json:"sender"`
	Target   string `json:"target"`
	Username string `json:"username"`
	Password string `json:"password"`
}

// Account is an OUCH account, or an operator's.
type Account struct {
	Username string `json:"username"`
	Password string `json:"password"`
}

// Addresses lists one kind of address of all replicas, those of the leader first.
func (f *File) Addresses(of func(Replica) string) []string {
	replicas := append([]Replica(nil), f.Replicas...)
	sort.SliceStable(replicas, func(i, j int) bool { return replicas[i].ID == f.Leader && replicas[j].ID != f.Leader })
	var all []string
	for _, r := range replicas {
		if a := of(r); a != "" {
			all = append(all, a)
		}
	}
	return all
}

// Symbols lists those of the instruments.
func (f *File) Symbols() (all []string) {
	for _, i := range f.Instruments {
		all = append(all, i.Symbol)
	}
	return all
}

// StoredID returns the cluster's id, or "" if the replicas in dir do not agree on it. A cluster
// without journals has a new id after each start, which a replica that was left out does not have.
func (f *File) StoredID(dir string) string {
	var ids []string
	for _, r := range f.Replicas {
		if id := replica.StoredClusterID(&replica.Config{Dir: dir, ID: r.ID}); id != "" {
			ids = append(ids, id)
		}
	}
	if len(slices.Compact(ids)) != 1 {
		return ""
	}
	return ids[0]
}

// ReadFile reads the description of the cluster in dir.
func ReadFile(dir string) (*File, error) {
	err := trusted(filepath.Join(dir, FileName))
	var text []byte
	if err == nil {
		text, err = textfile.Read(filepath.Join(dir, FileName))
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("no cluster runs in %s; start one with `exchange demo --dir %s`, or name a replica's configuration with -c",
			dir, shell.Word(dir))
	}
	if err != nil {
		return nil, err
	}
	f := new(File)
	if err := json.Unmarshal(text, f); err != nil {
		return nil, fmt.Errorf("%s: %w", filepath.Join(dir, FileName), err)
	}
	if len(f.Replicas) == 0 {
		return nil, fmt.Errorf("%s: it lists no replicas; does it belong to a cluster?", filepath.Join(dir, FileName))
	}
	return f, nil
}

// ErrEnded says that a directory has what a killed cluster has left.
var ErrEnded = errors.New("has ended")

// ReadRunning is ReadFile, but refuses what a killed cluster has left: another cluster may have its
// ports by now.
func ReadRunning(dir string) (*File, error) {
	f, err := ReadFile(dir)
	if err == nil && !locked(filepath.Join(dir, lockName)) {
		return nil, fmt.Errorf("the cluster in %s %w; start one with `exchange demo --dir %s`", dir, ErrEnded, shell.Word(dir))
	}
	return f, err
}

// pattern is where clusters without a directory of their own are put, so that Find sees them.
func pattern() string { return fmt.Sprintf("exchange-%d-", os.Getuid()) }

// ErrNone: no cluster runs on this host for this user.
var ErrNone = errors.New("no running cluster found: start one with `exchange demo`, give its directory with --dir DIR, or name a replica's configuration with -c FILE")

// Find gives the directory of the cluster: dir if named, otherwise the first one of Running.
func Find(dir string) (string, error) {
	if dir != "" {
		return dir, nil
	}
	if running := Running(); len(running) > 0 {
		return running[0], nil
	}
	return "", ErrNone
}

// Running lists the directories of the clusters that run without a directory of their own: demos
// first, and then the newest.
func Running() []string {
	var demos, others []string
	began := map[string]time.Time{}
	candidates, _ := filepath.Glob(filepath.Join(os.TempDir(), pattern()+"*", lockName))
	for _, c := range candidates {
		dir := filepath.Dir(c)
		info, err := os.Stat(c)
		if err != nil || trusted(dir) != nil || trusted(c) != nil || !locked(c) {
			continue
		}
		began[dir] = info.ModTime() // the lock is written once, when the cluster starts
		if f, err := ReadFile(dir); err == nil && f.Demo {
			demos = append(demos, dir)
		} else if err == nil {
			others = append(others, dir)
		}
	}
	newest := func(a, b string) int { return began[b].Compare(began[a]) }
	slices.SortFunc(demos, newest)
	slices.SortFunc(others, newest)
	return append(demos, others...)
}

// Others says that the one found is not the only one, or no demo; empty: neither is so.
func Others(found string, demo bool) string {
	var others []string
	for _, dir := range Running() {
		if f, err := ReadFile(dir); err == nil && f.Demo == demo && dir != found {
			others = append(others, "--dir "+shell.Word(dir))
		}
	}
	switch {
	case !demo:
		return fmt.Sprintf("no demo is running; this is the cluster of a drill, a benchmark or a test, in %s", found)
	case len(others) == 0:
		return ""
	}
	return fmt.Sprintf("%d demos are running; this is the newest, in %s. For another one: %s", len(others)+1, found, strings.Join(others, " or "))
}
