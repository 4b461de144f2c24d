package consensus

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"exchange/rdmaio"
)

// Config is the configuration of a node. For the sizes and the times, 0 selects the default, unless
// the field's comment says otherwise.
type Config struct {
	Local   rdmaio.NodeID
	Members []rdmaio.NodeID
	// NonVoters are the Members that get the log, but never lead and never count towards a
	// majority. The other members are the voters. All nodes must have the same voters. The number
	// of voters must be odd, unless Version is above 0.
	NonVoters []rdmaio.NodeID
	// Version counts the changes of members that led to these Members (see Voters.Version).
	Version uint64
	// Incarnation counts the starts of this member, from 1.
	Incarnation uint64
	// Learner is true if the member has restarted and lost the log and state that it had in memory.
	// The node then does not vote until a leader has brought it up to date.
	Learner bool
	// Start is the position of the state that the application has at the start. All voters must
	// begin with the same position, because the cluster's log continues there. A learner may begin
	// with any committed position, as after InstallSnapshot. The zero value is the beginning of the
	// log.
	Start Position

	// LogBytes is the size of the log's ring buffer, a power of two. LogBytes and WindowBytes must
	// be equal at all members. A member with other values neither leads nor follows the others.
	LogBytes int
	// MaxPayload is the longest payload of an entry, in bytes.
	MaxPayload int
	// WindowBytes limits the bytes in flight: proposed, but not yet committed. A new leader reads
	// up to that many bytes after the committed entries of each follower's log.
	WindowBytes int

	// DiskCopies is the number of voters' disks that must have an entry before Node.Durable
	// includes it. It must be equal at all members. It is 0 if the application keeps no log on
	// disk.
	DiskCopies int

	// HeartbeatInterval is the time between two regular READs of a peer's heartbeat counter, in ns.
	// Several timeouts are multiples of it.
	HeartbeatInterval int64
	// SuspectAfter is the shortest time without progress after which a follower suspects the
	// leader, in ns. A leader that a majority suspects is replaced. The actual time grows when the
	// host is slow to schedule this process, after false alarms, and with the round trip.
	//
	// Set SuspectAfter only if a change of leader costs clients little. The caller must then not
	// sleep longer than Node.LongestNap between two Polls. If SuspectAfter is 0, a hanging leader
	// is replaced only after the failure timeout of at least 14 heartbeats.
	SuspectAfter int64
	// CommitPush is how long an idle leader waits after its last proposal before it writes the
	// commit offset to the followers, in ns. Under load, the next entry carries that offset.
	CommitPush int64
	// MaxLogPin is how long a slow voter may keep the log's space from being reused, in ns. After
	// that, or once the voter counts as failed, the leader drops the voter from its followers,
	// unless it needs the voter for its majority.
	MaxLogPin int64
}

// These are the defaults of Config. They suit machines with shared processors, where a busy thread
// may be paused for tens of milliseconds.
const (
	DefaultLogBytes          = 4 << 20
	defaultMaxPayload        = 32 << 10
	defaultWindowBytes       = 256 << 10
	DefaultHeartbeatInterval = 7_000_000
	defaultCommitPush        = 20_000
	defaultMaxLogPin         = 1_000_000_000
)

// complete fills in the defaults, and returns an error if the configuration is invalid.
func (c *Config) complete() error {
	c.LogBytes = cmp.Or(c.LogBytes, DefaultLogBytes)
	c.MaxPayload = cmp.Or(c.MaxPayload, min(defaultMaxPayload, c.LogBytes/16))
	c.WindowBytes = cmp.Or(c.WindowBytes, max(min(defaultWindowBytes, c.LogBytes/8), 2*(c.MaxPayload+2*align)))
	c.HeartbeatInterval = cmp.Or(c.HeartbeatInterval, DefaultHeartbeatInterval)
	c.CommitPush = cmp.Or(c.CommitPush, defaultCommitPush)
	c.MaxLogPin = cmp.Or(c.MaxLogPin, defaultMaxLogPin)
	switch voters := len(c.Members) - len(c.NonVoters); {
	case c.LogBytes&(c.LogBytes-1) != 0 || c.LogBytes < 1<<12:
		return fmt.Errorf("consensus: LogBytes %d: it must be a power of two, at least 4096", c.LogBytes)
	case c.MaxPayload+2*align > c.WindowBytes || 4*c.WindowBytes > c.LogBytes:
		return fmt.Errorf(
			"consensus: MaxPayload %d, WindowBytes %d, LogBytes %d: an entry must fit the window, and four windows the log",
			c.MaxPayload, c.WindowBytes, c.LogBytes)
	case c.Incarnation == 0:
		return errors.New("consensus: Incarnation 0: incarnations count from 1")
	case c.Start.Offset%align != 0 || (c.Start.Index == 0) != (c.Start.Offset == 0):
		return fmt.Errorf("consensus: Start %+v: no entry ends there; take the position of a state", c.Start)
	case c.DiskCopies < 0 || c.DiskCopies > voters:
		return fmt.Errorf("consensus: DiskCopies %d: there are %d members that vote", c.DiskCopies, voters)
	case voters%2 != 1 && (c.Version == 0 || voters < 1):
		return fmt.Errorf("consensus: %d members: there must be an odd number that vote", voters)
	}
	seen := map[rdmaio.NodeID]bool{}
	for _, m := range c.Members {
		if m < 1 || m > rdmaio.MaxNodes || seen[m] {
			return fmt.Errorf("consensus: member %d: ids are 1 to %d, each once", m, rdmaio.MaxNodes)
		}
		seen[m] = true
	}
	if !seen[c.Local] {
		return fmt.Errorf("consensus: node %d is not a member", c.Local)
	}
	for _, m := range c.NonVoters {
		if !seen[m] {
			return fmt.Errorf("consensus: NonVoters: node %d is not a member, or is listed twice", m)
		}
		seen[m] = false
	}
	return nil
}

func (c *Config) seats() (s Seats) {
	for _, m := range c.Members {
		if !slices.Contains(c.NonVoters, m) {
			s = s.With(int(m))
		}
	}
	return s
}

// layout packs the values that must be equal at all members into one word. LogBytes is a power of
// two of at least 4096, so its low bits are free for layoutFormat.
func (c *Config) layout() uint64 { return uint64(c.LogBytes|layoutFormat)<<32 | uint64(c.WindowBytes) }

// Propose returns these errors.
var (
	// ErrNotLeader means that this node is not the leader. Nothing was proposed.
	ErrNotLeader = errors.New("consensus: not the leader")
	// ErrBusy means that the leader cannot take an entry at the moment, for example because the
	// window or the log is full. Nothing was proposed. Call Poll and try again.
	ErrBusy = errors.New("consensus: the log or its window is full; poll and try again")
	// ErrTooLarge means that the payload is longer than MaxPayload, or empty.
	ErrTooLarge = errors.New("consensus: payload is empty or longer than MaxPayload")
)
