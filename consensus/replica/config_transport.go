package replica

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"exchange/consensus/replica/thread"
	"exchange/internal/names"
	"exchange/rdmaio"
	"exchange/rdmaio/shm"
	"exchange/rdmaio/tcp"
	"exchange/rdmaio/verbs"
)

// CanRun returns nil if this host can run the provider, and otherwise why not and what to do.
func CanRun(provider string) error {
	switch provider {
	case "shm":
		if err := shm.Probe(); err != nil {
			return fmt.Errorf("the transport shm cannot fence a stale writer on this system: %w", err)
		}
	case "tcp":
	case "verbs":
		if err := verbs.Probe(); err != nil {
			return fmt.Errorf("transport verbs: %w", err)
		}
	default:
		return fmt.Errorf("provider = %q: choose shm (replica processes of one host), tcp (any hosts) or verbs "+
			"(RDMA cards)", provider)
	}
	return nil
}

// BestProvider is shm where this host can run it, and otherwise tcp; why says what is missing for
// shm.
func BestProvider() (provider string, why error) {
	if err := CanRun("shm"); err != nil {
		return "tcp", err
	}
	return "shm", nil
}

// OpenProvider connects a process's memory with that of the other members. watch, if not nil, is
// notified of deaths by a provider that detects them at once.
func OpenProvider(cfg *Config, incarnation uint64, watch shm.Watch) (p rdmaio.Provider, err error) {
	name := cfg.Provider.Name
	if name == "" {
		name, _ = BestProvider()
	}
	if err := CanRun(name); err != nil {
		return nil, err
	}
	local := rdmaio.NodeID(cfg.ID)
	self, addresses, peers := "", map[rdmaio.NodeID]string{}, []rdmaio.NodeID(nil)
	for _, m := range cfg.Members {
		if id := rdmaio.NodeID(m.ID); id == local {
			self = m.Replication
		} else {
			addresses[id], peers = m.Replication, append(peers, id)
		}
	}
	switch name {
	case "tcp":
		p, err = tcp.Open(tcp.Config{
			Cluster: cfg.Cluster, ClusterID: cfg.clusterID, Epoch: cfg.epoch, Local: local, Incarnation: incarnation, Listen: self, Peers: addresses,
			Unreachable: cfg.Provider.Unreachable, TLS: cfg.Provider.TLS, Notice: cfg.Connection,
		})
	case "verbs":
		p, err = verbs.Open(verbs.Config{
			Cluster: cfg.memoryName(), ClusterID: cfg.clusterID, Local: local, Incarnation: incarnation, Listen: self, Peers: addresses,
			Device: cfg.Provider.Device, Port: cfg.Provider.Port, GIDIndex: cfg.Provider.GIDIndex, UnreachableAfter: cfg.Provider.Unreachable, Batch: true, Notice: cfg.Connection,
			TrafficClass: cfg.Provider.TrafficClass, ServiceLevel: cfg.Provider.ServiceLevel,
			PartitionKey: cfg.Provider.PartitionKey,
		})
	default:
		dir := cfg.Dir
		if cfg.epoch > 1 {
			dir = filepath.Join(dir, EpochPrefix+strconv.FormatUint(cfg.epoch, 10))
			if err := os.MkdirAll(dir, 0o700); err != nil {
				return nil, fmt.Errorf("transport %s: %w", name, err)
			}
		}
		p, err = shm.Open(shm.Config{Dir: dir, Local: local, Peers: peers, Incarnation: incarnation, Window: cfg.Provider.Window, Watch: watch, Notice: cfg.Connection})
	}
	if err != nil {
		return nil, fmt.Errorf("transport %s: %w", name, err)
	}
	return p, nil
}

// Card returns the RDMA device, port and GID that the provider verbs uses, and a sentence for each
// of the card's present problems. Other providers have no card. Only the loop may call it.
func (r *Replica) Card() (device string, problems []string) {
	card, ok := r.provider.(interface {
		Device() string
		Problem(rdmaio.NodeID) error
	})
	if !ok {
		return "", nil
	}
	if err := card.Problem(rdmaio.NodeID(r.cfg.ID)); err != nil {
		problems = strings.Split(err.Error(), "\n")
	}
	return card.Device(), problems
}

// memoryName names the cluster's memory in its present epoch: that of another epoch is never
// connected.
func (c *Config) memoryName() string {
	if c.epoch > 1 {
		return fmt.Sprintf("%s epoch %d", c.Cluster, c.epoch)
	}
	return c.Cluster
}

// EpochPrefix begins the names of directories in Dir, by which processes with the provider shm find
// each other in the second epoch and later ones. They are empty.
const EpochPrefix = "epoch-"

// removeEpochs removes the directories of earlier epochs. A process that still has one open is not
// disturbed.
func (c *Config) removeEpochs() {
	all, _ := os.ReadDir(c.Dir)
	for _, d := range all {
		number, is := strings.CutPrefix(d.Name(), EpochPrefix)
		if n, err := strconv.ParseUint(number, 10, 64); is && err == nil && n < c.epoch {
			_ = os.Remove(filepath.Join(c.Dir, d.Name()))
		}
	}
}

// reservePort holds the provider's port from Open on. The provider is opened only when the epoch is
// known, which may take hours, and a port that is in use has to end the start at once.
func (r *Replica) reservePort() error {
	self, _ := r.cfg.member(r.cfg.ID)
	if r.cfg.Provider.Name == "shm" || r.cfg.simulated != nil {
		return nil
	}
	l, err := names.Listen(self.Replication)
	if err != nil {
		return fmt.Errorf("transport %s: %w; stop what uses this port, or choose another one for replication", r.cfg.Provider.Name, err)
	}
	r.reserved = l
	go func() { // other members try again, as after a refusal
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			c.Close()
		}
	}()
	return nil
}

func (r *Replica) releasePort() {
	if r.reserved != nil {
		r.reserved.Close()
		r.reserved = nil
	}
}

func (r *Replica) openProvider() (err error) {
	r.releasePort()
	listed := r.cfg
	own, _ := r.cfg.member(r.cfg.ID)
	listed.Members = append(r.others(), own)
	r.provider, err = OpenProvider(&listed, r.start.number, &thread.Watch{Turns: &r.turns, Clock: Now, Wake: r.park.Wake})
	return err
}
