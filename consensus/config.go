package consensus

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"exchange/rdmaio"
)

// Config is the configuration of a node. Zero timings and bounds mean the defaults.
type Config struct {
	Local   rdmaio.NodeID
	Members []rdmaio.NodeID
	// NonVoters are the Members without a seat: they get the log, never lead, and count for no
	// majority. The other members must be the same everywhere, and an odd number.
	NonVoters []rdmaio.NodeID
	// Version is Voters.Version of these members. After a change, the number of voters may be even.
	Version uint64
	// Incarnation is the number of this start of the member, from 1.
	Incarnation uint64
	// Learner: the memory of an earlier start is lost, so this one does not vote until a leader has
	// brought it up to date.
	Learner bool
	// Start is the position of the state that the application has at the start. All voters must
	// begin with the same one: the cluster's log continues there. A learner may begin with any
	// position that the cluster has decided, as after InstallSnapshot. Zero: the first entry
	// follows.
	Start Position

	// LogBytes is the size of the circular log, a power of two. LogBytes and WindowBytes must be
	// equal at all members: members with other values neither lead nor follow the others.
	LogBytes int
	// MaxPayload bounds one entry.
	MaxPayload int
	// WindowBytes bounds what is written and not decided. A new leader reads that much from the end
	// of every log.
	WindowBytes int

	// DiskCopies is on how many members' disks an entry must be to be Durable; equal at all
	// members. 0: the application keeps no log on disk.
	DiskCopies int

	// HeartbeatInterval is the time between two READs of each other's counter, ns.
	HeartbeatInterval int64
	// SuspectAfter is the shortest time without progress after which a follower suspects the
	// leader, ns. A leader that a majority suspects is replaced. The time grows with the host's
	// delays and with false alarms. Set it only if a change of leader costs clients little, and
	// mind LongestNap. 0: a leader is replaced when it is silent, after 14 heartbeats.
	SuspectAfter int64
	// CommitPush is how long followers may not know that the last entry is decided when no other
	// entry follows, ns.
	CommitPush int64
	// MaxLogPin is how long a slow follower may keep the log from being recycled before it is
	// dropped, ns.
	MaxLogPin int64
}

// Scores of the pull-score election (paper, section 5.1): up by one for a READ that saw the counter
// change, down by one for one that did not.
const (
	scoreMax   = 15
	scoreDead  = 2 // below: failed
	scoreAlive = 6 // above: alive again
)

// Defaults of Config: a profile for machines that share their processors, where a busy thread may
// stand still for tens of milliseconds.
const (
	DefaultLogBytes          = 4 << 20
	DefaultMaxPayload        = 32 << 10
	DefaultWindowBytes       = 256 << 10
	DefaultHeartbeatInterval = 7_000_000
	DefaultCommitPush        = 20_000
	DefaultMaxLogPin         = 1_000_000_000
)

func (c *Config) complete() error {
	c.LogBytes = cmp.Or(c.LogBytes, DefaultLogBytes)
	c.MaxPayload = cmp.Or(c.MaxPayload, min(DefaultMaxPayload, c.LogBytes/16))
	c.WindowBytes = cmp.Or(c.WindowBytes, max(min(DefaultWindowBytes, c.LogBytes/8), 2*(c.MaxPayload+2*align)))
	c.HeartbeatInterval = cmp.Or(c.HeartbeatInterval, DefaultHeartbeatInterval)
	c.CommitPush = cmp.Or(c.CommitPush, DefaultCommitPush)
	c.MaxLogPin = cmp.Or(c.MaxLogPin, DefaultMaxLogPin)
	switch voters := len(c.Members) - len(c.NonVoters); {
	case c.LogBytes&(c.LogBytes-1) != 0 || c.LogBytes < 1<<12:
		return fmt.Errorf("consensus: LogBytes %d: it must be a power of two, at least 4096", c.LogBytes)
	case c.MaxPayload+2*align > c.WindowBytes || 4*c.WindowBytes > c.LogBytes:
		return fmt.Errorf("consensus: MaxPayload %d, WindowBytes %d, LogBytes %d: an entry must fit the window, and four windows the log", c.MaxPayload, c.WindowBytes, c.LogBytes)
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

// layout is what must be the same at all members. LogBytes is a power of two from 4096, so that its
// low bits are free for the format.
func (c *Config) layout() uint64 { return uint64(c.LogBytes|layoutFormat)<<32 | uint64(c.WindowBytes) }

// Errors of Propose.
var (
	// ErrNotLeader: this node is not the leader; nothing was done.
	ErrNotLeader = errors.New("consensus: not the leader")
	// ErrBusy: the window or the log is full; nothing was done. Poll and try again.
	ErrBusy = errors.New("consensus: the log or its window is full; poll and try again")
	// ErrTooLarge: the payload is longer than MaxPayload, or empty.
	ErrTooLarge = errors.New("consensus: payload is empty or longer than MaxPayload")
)
