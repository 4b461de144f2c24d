package replicaapi

// Standby says what a takeover by another site than the leader's would lose at most.
type Standby struct {
	Site    string `json:"site"`
	Members []int  `json:"members"`
	// Stored is the last entry on a disk there. 0: no member there has told this leader.
	Stored uint64 `json:"stored_index"`
	// LagEntries counts the applied entries after that one, and Lag is the age of the first.
	LagEntries uint64 `json:"lag_entries"`
	Lag        int64  `json:"lag_ns"`
	// Older: the first of those entries is from before the leader's start, so Lag is too short.
	Older bool `json:"older,omitempty"`
}
