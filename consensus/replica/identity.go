package replica

import (
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"exchange/consensus/journal"
	"exchange/consensus/replica/epoch"
	"exchange/internal/planted"
)

// Names and addresses are reused, so a cluster is known by a random number that it gets when it is
// founded. Only members know that number, and show it as proof where their address is unknown
// (identity_calls.go). The cluster's id is a hash of it, and is no secret.
//
//   - With journals, the number is agreed on with the first epoch (epoch.Origin.Founded).
//   - Without, a leader proposes it as an entry of the log (identity_entry.go).
//   - A replica that has no number takes that of a cluster which counts it as its member, and
//     founds nothing meanwhile (identity_founding.go).
//
// Requests between members and connections of their memory carry the id. Another id is refused.

// ErrOtherCluster is wrapped by the errors of requests that are meant for another cluster.
var ErrOtherCluster = errors.New("another cluster")

// ClusterHeader has the id of the cluster that a request is meant for. Requests between replicas
// have it as the parameter clusterKey, and the name as nameKey: a tool may know only that.
const (
	ClusterHeader = "Cluster-Id"
	clusterKey    = "cluster_id"
	nameKey       = "cluster_name"
)

// identity is what a replica knows of its own cluster's number, and of other clusters.
type identity struct {
	number  atomic.Uint64            // 0: not known
	id      atomic.Pointer[string]   // of number
	journal atomic.Bool              // the journal is part of the cluster's history
	draft   uint64                   // the number of a cluster that this process founds
	foreign atomic.Pointer[[]string] // see Status.Foreign

	storing sync.Mutex // of stored and its file
	stored  uint64     // the number in Config.Dir

	mu        sync.Mutex
	answers   map[int]sighting     // the last one from the address of each member
	claims    map[string]time.Time // when a cluster last showed that this replica is its member
	listens   time.Time            // until when an empty directory waits for calls
	history   time.Time            // when a member with a history was last heard of
	historian string               // that member's address
	earlier   map[int]bool         // by member: its last answer was that of an earlier program

	makesNoCall map[int]bool // by member: see noteCalling
}

// drawNumber returns the number of a new cluster. Earlier programs used the time in ns, and take a
// higher number for a later cluster that replaces theirs. 60 bits stay below all their numbers.
func drawNumber() uint64 {
	var b [8]byte
	rand.Read(b[:])
	return max(binary.LittleEndian.Uint64(b[:])>>4, 1)
}

// idOf returns the id of the cluster with a number; empty for 0.
func idOf(number uint64) string {
	if number == 0 {
		return ""
	}
	sum := sha256.Sum256(fmt.Append(nil, "id of cluster ", number))
	return hex.EncodeToString(sum[:8])
}

// ClusterID returns the id of this replica's cluster: 16 hexadecimal digits. It is empty until the
// replica has found its cluster. Any goroutine may call it.
func (r *Replica) ClusterID() string {
	if id := r.identity.id.Load(); id != nil {
		return *id
	}
	return ""
}

// CheckCluster refuses a request that is meant for the cluster with another id than this replica's.
// An id that is not known is empty, and differs from none. Any goroutine may call it.
func (r *Replica) CheckCluster(meant string) error {
	if own := r.ClusterID(); own != "" && meant != "" && own != meant {
		return otherCluster{own, meant}
	}
	return nil
}

// otherCluster is ErrOtherCluster with both ids. It is sent as its text.
type otherCluster struct{ is, meant string }

func (e otherCluster) Error() string {
	return fmt.Sprintf("this address belongs to the cluster with the id %s, not to %.16s", e.is, e.meant)
}

func (e otherCluster) Unwrap() error { return ErrOtherCluster }

var otherClusterText = regexp.MustCompile(`belongs to the cluster with the id ([0-9a-f]{16}), not to`)

// refusedBy returns the id of the other cluster that has refused a request; empty: none has.
func refusedBy(err error) string {
	if found := otherClusterText.FindStringSubmatch(err.Error()); found != nil {
		return found[1]
	}
	return ""
}

// StoredClusterID returns the id of the cluster that a replica's directories belong to; empty: they
// have none, or cannot be read. Of cfg it uses ID, Dir and Journal.
func StoredClusterID(cfg *Config) string { return idOf(cfg.storedNumber()) }

// JournalClusterID returns the id of the cluster that has written a journal; empty: not known.
func JournalClusterID(dir string) string {
	f, _ := readEpochFile(journal.SystemDisk(), dir)
	return idOf(f.Record.Begun.Founded)
}

// storedNumber prefers the journal: Dir may be on another disk, and earlier programs left no number
// there. A journal without a number is new, or is a backup.
func (c *Config) storedNumber() uint64 {
	if c.Journal != "" {
		if f, err := readEpochFile(c.Disk(), c.Journal); err == nil && f.Cluster != "" && f.ID == c.ID {
			return cmp.Or(f.Record.Begun.Founded, c.numberInDir())
		}
	}
	return c.numberInDir()
}

func (c *Config) numberInDir() uint64 {
	if c.Dir == "" {
		return 0
	}
	text, _ := os.ReadFile(c.path("id"))
	id, digits, _ := strings.Cut(strings.TrimSpace(string(text)), " ")
	if number, _ := strconv.ParseUint(digits, 10, 64); idOf(number) == id {
		return number
	}
	return 0 // the file is damaged, and the replica asks the others
}

// shownID is the id that requests carry: that of the replica, or for a tool the stored one.
func (c *Config) shownID() func() string {
	switch {
	case planted.Bug("requests carry no id"):
		return func() string { return "" }
	case c.clusterID != nil:
		return c.clusterID
	}
	return sync.OnceValue(func() string { return StoredClusterID(c) })
}

// loadIdentity reads the number. It comes before the known list is read.
func (r *Replica) loadIdentity() {
	i, cfg := &r.identity, &r.cfg
	i.draft, i.stored, cfg.clusterID = drawNumber(), cfg.numberInDir(), r.ClusterID
	switch {
	case cfg.Journal != "":
		f, _ := readEpochFile(cfg.Disk(), cfg.Journal) // lockStorage reports an error
		i.number.Store(f.Record.Begun.Founded)
		i.journal.Store(f.Record.Log > 0)
	case !r.start.used: // its last cluster has ended
	case i.stored == 0 && cfg.LeftJournal != "":
		f, _ := readEpochFile(cfg.Disk(), cfg.LeftJournal)
		i.number.Store(f.Record.Begun.Founded)
	default:
		i.number.Store(i.stored)
	}
	i.id.Store(new(idOf(i.number.Load())))
}

// keepIdentity writes the number into Config.Dir, unless it is there. A replica whose journal is
// lost leaves the last one there until it has another: commands and a restore still need it.
func (r *Replica) keepIdentity() {
	i := &r.identity
	i.storing.Lock()
	defer i.storing.Unlock()
	number := i.number.Load()
	if number == i.stored || number == 0 && r.cfg.Journal != "" {
		return
	}
	i.stored = number
	var err error
	if path := r.cfg.path("id"); number == 0 {
		err = os.Remove(path)
	} else {
		err = journal.WriteFile(journal.SystemDisk(), path, fmt.Appendf(nil, "%s %020d\n", idOf(number), number))
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		r.Fail(fmt.Errorf("replica %d stops, because it cannot store its cluster's id: %w", r.cfg.ID, advised(err)))
	}
}

// takeNumber makes a number this replica's, if it has none.
func (r *Replica) takeNumber(number uint64) {
	if r.identity.number.Load() == 0 {
		r.changeNumber(0, number)
	}
}

// changeNumber replaces the number, if it still is the old one. The known list of the old cluster
// goes with it.
func (r *Replica) changeNumber(old, number uint64) {
	k := &r.known
	k.mu.Lock()
	defer k.mu.Unlock()
	if old == number || !r.identity.number.CompareAndSwap(old, number) {
		return
	}
	r.identity.id.Store(new(idOf(number)))
	if list := r.Members(); list.Founded != 0 && list.Founded != number {
		// A founder may have taken that list from a member that started later.
		k.list.Store(cmp.Or(k.founding, &Membership{Members: r.cfg.Members}))
	}
	if number != 0 {
		k.founding = nil
	}
	r.keepSoon()
}

// followNumber makes the number that of the member's epoch. An epoch that began without journals
// has none, and gets this replica's. The caller has the lock.
func (s *storage) followNumber(m *epoch.Member) {
	i := &s.r.identity
	m.Identify(i.number.Load())
	i.journal.Store(m.HasJournal())
	if m.Begun().Founded != 0 {
		s.r.changeNumber(i.number.Load(), m.Begun().Founded)
	}
}
