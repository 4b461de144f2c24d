package replicaapi

import (
	"time"

	"exchange/consensus/replica"
	"exchange/internal/records"
)

// Status describes one replica. It is the answer to /v1/status. Times are nanoseconds.
type Status struct {
	Schema   string `json:"schema"` // exchange.replica/v1
	Cluster  string `json:"cluster"`
	ID       int    `json:"id"`
	PID      int    `json:"pid"`
	Provider string `json:"provider"`
	// ClusterID is empty until the cluster has one. Foreign has a sentence for each member's
	// address at which another cluster answers.
	ClusterID string   `json:"cluster_id,omitempty"`
	Foreign   []string `json:"foreign,omitempty"`
	// Build is the program, Wall the replica's time of day when it answered, ns since the Unix
	// epoch.
	Build      Build  `json:"build"`
	Wall       int64  `json:"wall_ns"`
	Durability string `json:"durability"`
	Fencing    string `json:"fencing"`
	// Card is the RDMA device, port and GID of the transport verbs. CardProblems has a sentence for
	// a port that is down, a failed device, or each member whose last request the card has failed.
	Card         string   `json:"card,omitempty"`
	CardProblems []string `json:"card_problems,omitempty"`

	Role        string `json:"role"` // leader, candidate, follower, learner
	Leader      int    `json:"leader"`
	Voter       bool   `json:"voter"`
	NonVoter    bool   `json:"non_voter,omitempty"` // voter = false: it never votes
	Serving     bool   `json:"serving"`             // takes orders
	Incarnation uint64 `json:"incarnation"`
	Epoch       uint64 `json:"epoch"`    // proposal number
	Reason      string `json:"reason"`   // why it neither leads nor follows a leader now; else empty
	Majority    bool   `json:"majority"` // a majority with its memory is in reach
	Confirmed   []int  `json:"confirmed"`
	NonVoters   []int  `json:"non_voters,omitempty"` // all members without a vote
	// Unreachable lists the members that this replica regards as failed.
	Unreachable []int `json:"unreachable,omitempty"`

	// Serve is the replica's gateway.serve. With all, ServeWhy says why it takes no orders, or only
	// as the leader.
	Serve    string `json:"serve"`
	ServeWhy string `json:"serve_why,omitempty"`

	// LeaderChanges counts the changes of leader that this replica saw since its start, by what
	// ended the leadership before: first (nobody had led), died, silent, handed_over, gave_up (it
	// had lost its majority).
	LeaderChanges map[string]uint64 `json:"leader_changes"`
	// SilenceAllowed is how long another replica may stand still before it counts as dead: longer
	// on a busy machine.
	SilenceAllowed int64 `json:"silence_allowed_ns"`
	// SuspectAfter is how long the leader may stand still before this replica wants another one.
	// FalseAlarms counts the suspected leaders that continued within SilenceAllowed.
	SuspectAfter int64  `json:"suspect_after_ns"`
	FalseAlarms  uint64 `json:"false_alarms"`
	// SpuriousFailovers counts the false alarms of the last hour that have changed the leader.
	SpuriousFailovers int `json:"spurious_failovers_last_hour,omitempty"`

	CommitIndex  uint64 `json:"commit_index"`
	AppliedIndex uint64 `json:"applied_index"`
	LagEntries   uint64 `json:"lag_entries"`
	LogUsed      uint64 `json:"log_used_bytes"`
	Chain        uint32 `json:"chain"` // of the applied entries

	ClusterVersion int `json:"behaviour"` // version of the state machine's rules in force
	// StoredIndex is the last entry on this replica's disk, ReleasedIndex the last one whose
	// reports and feed messages may leave it. Held says why later ones may not; empty: they do not
	// wait for longer than usual.
	StoredIndex   uint64         `json:"stored_index"`
	ReleasedIndex uint64         `json:"released_index"`
	Held          string         `json:"held"`
	Disks         []replica.Disk `json:"disks,omitempty"` // the leader knows all
	// HeldFor is how long entries have waited for disks while the replica has released none.
	HeldFor time.Duration `json:"held_ns,omitempty"`
	// DisksFull is true if too few voters have disk space, so that new orders are refused.
	DisksFull bool `json:"disks_full,omitempty"`
	// DiskHung is how long the replica's journal has synced nothing. It is 0 unless the disk hangs.
	DiskHung time.Duration `json:"disk_hung_ns,omitempty"`
	// JournalDamage says what is missing or damaged in the journal, whose disk does not count until
	// that is repaired. JournalRepaired is the damage that was repaired within the last hour.
	JournalDamage   string `json:"journal_damage,omitempty"`
	JournalRepaired string `json:"journal_repaired,omitempty"`
	// Certificates describes the certificates in use.
	Certificates CertificateStatus `json:"certificates,omitzero"`
	// DiskFree and DiskSize are those of the journal's disk.
	DiskFree uint64 `json:"disk_free_bytes,omitempty"`
	DiskSize uint64 `json:"disk_size_bytes,omitempty"`
	// InForce is the durability that the log has decided; Durability is the configured one.
	InForce string `json:"durability_in_force"`
	// LoweredFrom is a stronger durability that was in force within the last 24 hours.
	LoweredFrom string `json:"durability_lowered_from,omitempty"`

	// Turns says how long the loop's turns took: others wait meanwhile.
	Turns replica.TurnTimes `json:"turns"`

	Commands  uint64 `json:"commands"`   // applied, from 1: the index that state_hash belongs to
	StateHash string `json:"state_hash"` // rolling over every command and event
	FullHash  string `json:"full_hash"`  // of the whole state; only when asked for (?full=1)
	// FullHashMissing says why there is none although it was asked for.
	FullHashMissing string `json:"full_hash_missing,omitempty"`
	BookHash        string `json:"book_hash"`        // of the books and trades alone; with full_hash
	Orders          uint64 `json:"orders"`           // accepted
	Trades          uint64 `json:"trades"`           //
	Volume          uint64 `json:"volume"`           //
	Halted          bool   `json:"halted,omitempty"` // the whole market
	Resting         int    `json:"resting"`          //
	ClientIDs       int    `json:"client_ids"`       // of FIX, used today and in memory
	// and those that were moved to the disk
	ClientIDsOnDisk int `json:"client_ids_on_disk"`
	// the limits in force: the lowest settings among the replicas
	OrdersLimit    int `json:"orders_limit"`
	ClientIDsLimit int `json:"client_ids_limit"`
	Sessions       int `json:"sessions"` // known
	// the largest shares of a participant, and the limits that no setting raises
	Limits []LimitUse `json:"limits,omitempty"`
	// sessions with a live connection, by the replicated state
	Connected    int    `json:"connected"`
	FeedNumber   uint64 `json:"feed_number"` // last
	Time         int64  `json:"time_ns"`     // of the latest command, since the Unix epoch
	FeedHash     string `json:"feed_hash"`   // rolling over the feed's messages
	FeedSession  string `json:"feed_session"`
	InboxWaiting int    `json:"inbox_waiting"`
	// Backlogs has up to ten participants whose requests wait at this replica, the longest first.
	Backlogs []Backlog `json:"backlogs,omitempty"`
	// ContinuedAt is when the cluster last began a new history, by a restore, --continue-from or a
	// takeover: clients may have seen orders and numbers that were lost. ns since the Unix
	// epoch, 0: never.
	ContinuedAt int64 `json:"continued_at_ns"`

	Feed FeedStatus `json:"feed"`
	// Archive is nil if the replica has none.
	Archive *ArchiveStatus `json:"archive,omitempty"`
	// Records is nil if the replica keeps none.
	Records   *records.Status `json:"records,omitempty"`
	Schedule  ScheduleStatus  `json:"schedule"`
	Reference ReferenceStatus `json:"reference"`
	Phases    PhasesStatus    `json:"phases,omitzero"`
	Busy      BusyStatus      `json:"busy"`
	Clock     ClockStatus     `json:"clock"`
	Members   *MemberStatus   `json:"members,omitempty"`
	Unbacked  []Unbacked      `json:"unbacked,omitempty"`
	// Uncovered names the participants whose open orders lack cover, and so end instead of trading.
	Uncovered []string `json:"uncovered,omitempty"`
	// Closed is true while no trading day is open.
	Closed bool `json:"closed,omitempty"`
	// Events are the latest changes that this replica has seen since its start, the oldest first.
	Events []Event `json:"events,omitempty"`
	// Standby has the other sites. Only the leader knows it.
	Standby []Standby `json:"standby,omitempty"`
	// Bridges has the NATS streams that a bridge has published to.
	Bridges []BridgeStatus `json:"bridges,omitempty"`

	// StateEqualAt is the last command at which this replica and all that answered had the same
	// state; StateDiffer lists the replicas that had another at the last comparison: an alarm.
	StateEqualAt uint64 `json:"state_equal_at"`
	StateDiffer  []int  `json:"state_differ,omitempty"`
	// SettingsDiffer names the settings in which other replicas differ from this one, by replica.
	SettingsDiffer map[int][]string `json:"settings_differ,omitempty"`

	// LeaderSince and FirstDecision are CLOCK_MONOTONIC times of this host: when this replica last
	// became leader, and when its first new command after that was decided. 0: never.
	LeaderSince   int64 `json:"leader_since_mono_ns"`
	FirstDecision int64 `json:"first_decision_mono_ns"`
	// DecidedAt is when this replica last applied something that a majority had decided. A leader
	// proposes something at least once a second, so a replica at which this is older has no contact
	// with a majority, and its market may be out of date. 0: never.
	DecidedAt int64 `json:"decided_mono_ns"`
	MonoNow   int64 `json:"mono_now_ns"`
	Heard     int64 `json:"-"` // when the answer arrived, by the client's clock
}

// ClockOffset returns the difference from the replica's monotonic clock to the client's, plus the
// time that the answer took.
func (s *Status) ClockOffset() int64 { return s.Heard - s.MonoNow }

// DiskFailure says why the replica's disk counts as failed. It returns "" if the disk works.
func (s *Status) DiskFailure() string { return FailedDiskText(s.DiskHung, s.JournalDamage) }

// FailedDiskText is DiskFailure for the two fields that it reads. The text names no file, because
// /readyz shows it to anybody.
func FailedDiskText(hung time.Duration, journalDamage string) string {
	switch {
	case journalDamage != "":
		return "its journal is missing or damaged, so its disk does not count until that is repaired"
	case hung > 0:
		return "its disk hangs: the journal has stored nothing for " + hung.Round(time.Second).String()
	}
	return ""
}
