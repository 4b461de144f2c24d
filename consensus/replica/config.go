package replica

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"time"

	"exchange/consensus"
	"exchange/consensus/journal"
	"exchange/consensus/replica/epoch"
	"exchange/rdmaio"
)

// Member is one replica's addresses, host:port.
type Member struct {
	ID int `json:"id"`
	// Replication is where the replica's memory is reached; the provider shm needs none.
	Replication string `json:"replication,omitempty"`
	// State is its HTTP address: other replicas ask there for its state, and forward clients to it.
	// With https:// before it, they speak TLS (Config.StateTLS) and forward nobody.
	State string `json:"state"`
	// NonVoter: the member gets all entries, but never leads and counts for no majority (members_non_voters.go).
	NonVoter bool `json:"non_voter,omitempty"`
	// Details is the application's, and is stored with the member: its addresses for clients.
	Details string `json:"details,omitempty"`

	// The cluster sets what follows. Joining: the member gets a vote when it has caught up. Since
	// is the Membership.Version that added or moved it; 0: it is a founder.
	Joining bool   `json:"joining,omitempty"`
	Since   uint64 `json:"since,omitempty"`
}

// Config is the configuration of a replica. Cluster, Members and the sizes must be equal at all
// members. A zero value means the default, except where a value is required.
type Config struct {
	Cluster string // name of the cluster; required
	// StateTLS is what members ask each other's State with, where that begins with https://.
	StateTLS *tls.Config
	// Secrets guard State: requests between members show them, and the handlers of this package
	// refuse a request that has none of them. Two allow a change, one member after another. They
	// encrypt nothing. Empty: everybody who reaches State gets the state.
	Secrets []string
	ID      int // this replica's id; required
	// Members found the cluster. After the first change of members the stored list counts instead.
	Members []Member
	// Join is the State of one member, for a host that is added: Members may be empty then. Open
	// waits until the list of that member has this ID (AwaitMembers).
	Join string
	// MembersChanged is called outside the loop with each new list, and at the start with a stored
	// one.
	MembersChanged func(Membership)
	// Stored is for Embed, which has no files: the list that an earlier start knew.
	Stored *Membership
	// Dir is the directory that keeps the count of this replica's starts. With the provider shm,
	// the replicas of one host share it and find each other by it. Required.
	Dir string

	// Journal is the directory of this replica's journal. Empty: everything is only in memory.
	Journal string
	// LeftJournal is where this replica may have had a journal when its Durability was another one.
	// Only DurabilityNone uses it: to note there that the journal is out of date.
	LeftJournal string
	// Durability says which copies of an entry there are before anything that follows from it is
	// sent: DurabilityNone, DurabilityMemory, DurabilityOneDisk or DurabilityDisk. The policy in
	// force is lowered only when most voters have a weaker one. Empty: DurabilityMemory with a
	// journal, otherwise DurabilityNone.
	Durability string
	// DurabilityFollows says that Durability is a copy of Replica.ClusterDurability, which no
	// operator chose for this replica. It then neither raises nor lowers the policy in force.
	DurabilityFollows bool
	// InForce is called on the loop when another Durability has come into force.
	InForce func(durability string)
	// MaxBehindEntries and MaxBehind are the bounds of DurabilityMemory.
	MaxBehindEntries uint64
	MaxBehind        time.Duration

	// JournalDisk is the disk that the journal uses; nil: that of the operating system.
	JournalDisk journal.Disk
	// A follower saves its state as a snapshot after SnapshotEntries entries, after SnapshotBytes
	// of them and a pause of up to a minute, and after SnapshotEvery if there was an entry. The
	// newest SnapshotsKept are kept, and all entries behind them.
	SnapshotEntries uint64
	SnapshotBytes   uint64
	SnapshotEvery   time.Duration
	SnapshotsKept   int
	// AwayBytes is how much more the journal keeps for members that are away. One that needs older
	// entries takes the whole state.
	AwayBytes uint64
	// Keeper, if not nil, gets the entries before they leave the journal.
	Keeper Keeper
	// SnapshotFailed is called when a snapshot could not be saved, or old files not be removed.
	SnapshotFailed func(error)
	// Damaged is called when something in the journal was damaged. Its records were replaced by
	// those of the replica from, which is this one if none was missing. 0: it was not repaired.
	Damaged func(why error, from int)
	// SetAside is called when the replica has set entries aside, before they leave its journal.
	SetAside func(journal.Aside)
	// Orders, if not nil, counts the orders of such an entry. The first byte is not the
	// application's.
	Orders func(entry []byte) int
	// EntryTime, if not nil, returns the time of such an entry, ns since the Unix epoch; 0: it has
	// none. An operator then sees up to when each journal goes.
	EntryTime func(entry []byte) int64
	// Amends says that the application's Staged is an Amender. A replica with a journal that has
	// died twice at one entry then waits before it, until its command is set aside (poison.go).
	Amends bool
	// Volatile is called at the start if a killed process loses entries that are not synced.
	Volatile func(why string)
	// Replayed is called while the journal is replayed at the start, every second and at the end.
	Replayed func(Replay)

	Provider Provider

	LogBytes, MaxPayload                     int
	HeartbeatInterval, CommitPush, MaxLogPin time.Duration
	// SuspectAfter is that of consensus.Config: how soon a stalled leader is replaced. Zero means
	// DefaultSuspectAfter while a Streamer has a stream of its own, and SuspectNever otherwise.
	SuspectAfter time.Duration

	// StreamSilence is for how long a member may be silent before the leader ends its stream (3 s),
	// Leaderless for how long a member keeps its stream without a leader, or without room in its
	// journal (5 s). See Streamer.
	StreamSilence, Leaderless time.Duration

	// Spin is how a leader waits for work: SpinAdaptive, SpinBusy or SpinPark.
	Spin string
	// FollowerNap is the longest sleep of a follower without work. It is 2 ms at least while
	// clients come to a new leader.
	FollowerNap time.Duration
	// EntriesPerTurn bounds how many entries one turn applies before consensus is polled again.
	EntriesPerTurn int
	// Realtime gives the loop real-time priority for 2 ms after another replica has died, where the
	// system allows that.
	Realtime bool

	// Found lets a replica with an empty directory begin a new cluster although not all members
	// answer. Acknowledged entries are lost if there was one. Without a journal it also lets
	// replicas that have run before begin a new cluster, if all voters answer and have Found.
	Found bool
	// Waits is called every 10 s while a replica with an empty directory waits for other members.
	Waits func(why string)
	// Joined is called when the replica's memory is connected to the cluster, before the loop
	// starts.
	Joined func()
	// Over is called when the replica was stopped. true: its state is complete, and the next start
	// of these members begins a new cluster, as with an empty directory. nil: never. It is not
	// called with a journal, since the next start then continues.
	Over func() bool
	// Ready is called when the directory is locked, before this start is counted and the memory is
	// connected: open ports here. Ended is called when the loop has ended, before the memory is
	// disconnected: close them here.
	Ready func() error
	Ended func()
	// Notice is called on the loop for each change that is worth a log line.
	Notice func(consensus.Event)
	// Connection is called for changes of connections to other replicas, by any goroutine.
	Connection func(peer rdmaio.NodeID, what string)
	// StateTaken is called outside the loop when a state was received, or with the reason why a
	// source sent none.
	StateTaken func(Transfer, error)

	epoch uint64 // of the cluster's memory; replicas of other epochs are not connected

	clusterID func() string // of the replica that has this Config; nil: it is a tool's

	ringBytes int // of a stream, in tests; 0: defaultRingBytes

	simulated *simulated // nil: the replica runs on a real host
}

// simulated is what a replica takes from the simulation of operators in place of its host.
type simulated struct {
	transport http.RoundTripper    // to the State of other members
	journal   journal.Options      // sizes, and Manual
	connect   func(*Replica) error // sets the provider and calls join
	loop      func(*Replica)       // has Turn called until the replica stops or leaves
	// deliver answers a message about epochs, or has byHTTP send it.
	deliver func(to Member, out epoch.Message, byHTTP func() []epoch.Message) []epoch.Message
}

// Provider says how replicas access each other's memory.
type Provider struct {
	// shm: processes of one host (Linux); tcp: any hosts; verbs: RDMA cards. Empty: shm where it
	// works, else tcp
	Name        string
	Unreachable time.Duration // how long a peer may be silent before writes to it fail
	TLS         *tls.Config   // tcp: certificates on both sides; nil: none
	Device      string        // verbs: the card
	Port        int           // verbs
	GIDIndex    int           // verbs
	Window      int           // shm: as in shm.Config

	TrafficClass, ServiceLevel, PartitionKey int // verbs: as in verbs.Config
}

// How a leader waits for work.
const (
	// it polls for a few round trips of a client, then sleeps until it is woken
	SpinAdaptive = "adaptive"
	SpinBusy     = "busy" // it never sleeps: it needs a processor of its own
	SpinPark     = "park" // it sleeps at once
)

func (c *Config) complete() error {
	c.Spin = cmp.Or(c.Spin, SpinAdaptive)
	c.LogBytes = cmp.Or(c.LogBytes, consensus.DefaultLogBytes)
	c.FollowerNap = cmp.Or(c.FollowerNap, defaultFollowerNap)
	switch {
	case c.Cluster == "":
		return errors.New("replica: Cluster is empty: set the same name at all members")
	case c.Dir == "":
		return errors.New("replica: Dir is empty: set a directory that is kept as long as the cluster")
	case c.Spin != SpinAdaptive && c.Spin != SpinBusy && c.Spin != SpinPark:
		return fmt.Errorf("replica: Spin %q is unknown: set %s, %s or %s", c.Spin, SpinAdaptive, SpinBusy, SpinPark)
	}
	c.completeSnapshots()
	if _, known := c.member(c.ID); known || c.Join != "" && len(c.Members) == 0 {
		return c.completeDurability()
	}
	return fmt.Errorf("replica: ID %d is not in Members", c.ID)
}

// path is this replica's own file in the directory.
func (c *Config) path(name string) string {
	return filepath.Join(c.Dir, fmt.Sprintf("replica-%d.%s", c.ID, name))
}

func (c *Config) consensus(in incarnation) consensus.Config {
	return consensus.Config{
		Local: rdmaio.NodeID(c.ID), Members: c.ids(), Incarnation: in.number, Learner: in.learner, LogBytes: c.LogBytes, MaxPayload: c.MaxPayload,
		HeartbeatInterval: int64(c.HeartbeatInterval), CommitPush: int64(c.commitPush()), MaxLogPin: int64(c.MaxLogPin),
		DiskCopies: c.diskCopies(), SuspectAfter: int64(max(c.SuspectAfter, 0)), NonVoters: c.nonVoters(),
	}
}

func (c *Config) ids() (all []rdmaio.NodeID) {
	for _, m := range c.Members {
		all = append(all, rdmaio.NodeID(m.ID))
	}
	return all
}

func (c *Config) member(id int) (Member, bool) {
	for _, m := range c.Members {
		if m.ID == id {
			return m, true
		}
	}
	return Member{}, false
}
