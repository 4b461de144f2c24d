package epoch

import (
	"maps"

	"exchange/consensus"
)

// Ballot numbers the attempts to agree on one epoch. Its lowest byte is the coordinator's id.
type Ballot uint64

func (b Ballot) next(id int) Ballot { return (b>>8+1)<<8 | Ballot(id) }

// Epoch is one life of the cluster's memory.
type Epoch struct {
	Number uint64             `json:"number"` // from 1; 0: none
	Base   consensus.Position `json:"base"`   // where its log begins
	Origin
}

// Origin says of which cluster, and of which of its histories, an epoch is. It is agreed on with
// the base.
type Origin struct {
	// Founded tells clusters apart: it is the number that the cluster got with its first epoch
	// (Member.MayFound). The same members may begin a new cluster when they have lost everything,
	// and one that was away may have the journal of the old one. 0: not known.
	Founded uint64 `json:"founded,omitempty"`
	// History is when the cluster last continued from a state that may lack what clients have seen:
	// an operator chose it, or it is a backup. It is a time of Member.Now. 0: it never did.
	History uint64 `json:"history,omitempty"`
	// TakeOver is the last one in this history or before it.
	TakeOver TakeOver `json:"take_over,omitzero"`
}

// another tells whether both are known and of different clusters.
func (o Origin) another(than Origin) bool {
	return o.Founded != than.Founded && o.Founded != 0 && than.Founded != 0
}

// Record is what a member stores on disk. It has to be synced before the messages that follow from
// it are sent.
type Record struct {
	// Directory numbers the directories that the member has had. 0: this one has not taken part
	// yet, or not since another one took its place.
	Directory uint64 `json:"directory"`
	// Fresh: nothing was promised under the present number.
	Fresh bool `json:"fresh,omitempty"`
	// Begun is the latest epoch that is known to have begun.
	Begun Epoch `json:"begun"`
	// Log is the epoch that the journal belongs to: it has the base of that epoch, and entries of
	// it may follow. 0: the journal does not count, because it is empty or a backup.
	Log uint64 `json:"log"`
	// Fetched: the journal may have entries of other members: it is no backup, also if Log is 0.
	Fetched bool `json:"fetched,omitempty"`
	// Stale: the journal may lack entries that this member has stored. It does not count until the
	// member has joined an epoch again.
	Stale bool `json:"stale,omitempty"`
	// Ends, if not nil, is the base of the epoch Log. The journal still has entries of an earlier
	// epoch behind it, which the host has to set aside.
	Ends *consensus.Position `json:"ends,omitempty"`
	// Yields, if not nil, is where the takeovers that this member has missed left its history. The
	// host has to set aside what the journal has after that base.
	Yields *Fork `json:"yields,omitempty"`
	// Entered is the latest epoch in which this member has run, and Since when it last started to.
	Entered uint64 `json:"entered"`
	Since   uint64 `json:"since,omitempty"`
	// Released is an entry that this member has released in the epoch Begun.
	Released uint64 `json:"released,omitempty"`
	// Promised, Accepted and Value belong to the epoch after Begun.
	Promised Ballot             `json:"promised,omitempty"`
	Accepted Ballot             `json:"accepted,omitempty"`
	Value    consensus.Position `json:"value"`
	Origin                      // accepted with Value
	// Policy is the one that the last entry of the journal names, if Logged. Otherwise it is the
	// weakest one that this member has run with since the epoch Log began here.
	Policy Policy `json:"policy"`
	Logged bool   `json:"logged,omitempty"`
	// Broken: entries may be missing at the end of the journal.
	Broken bool `json:"broken,omitempty"`
	// Others has the highest directory number of each other member.
	Others map[int]uint64 `json:"others,omitempty"`
	// Stored is up to which entry each other member's journal went, not long ago, in the epoch
	// Begun: one that has less is an old copy.
	Stored map[int]uint64 `json:"stored,omitempty"`
	// Logs has the latest Log of each other member in this history: one that has an earlier one is
	// an old copy too.
	Logs map[int]uint64 `json:"logs,omitempty"`
}

// makeMaps gives the record maps of its own.
func (r *Record) makeMaps() {
	for _, m := range []*map[int]uint64{&r.Others, &r.Stored, &r.Logs} {
		own := map[int]uint64{}
		maps.Copy(own, *m)
		*m = own
	}
}

func (r *Record) acceptNone() { r.Accepted, r.Value, r.Origin = 0, consensus.Position{}, Origin{} }
