package epoch

import (
	"maps"

	"exchange/consensus"
)

// Ballot numbers the attempts to agree on one epoch. Its lowest byte is the coordinator's id, so
// two coordinators never use the same ballot.
type Ballot uint64

func (b Ballot) next(id int) Ballot { return (b>>8+1)<<8 | Ballot(id) }

// Epoch is a period in which the cluster runs without losing the memory of a majority.
type Epoch struct {
	Number uint64             `json:"number"` // from 1; 0 if no epoch has begun
	Base   consensus.Position `json:"base"`   // the position at which its log begins
	Origin
}

// Origin names the cluster, and the history of that cluster, that an epoch belongs to. The members
// agree on it together with the base.
type Origin struct {
	// Founded is the cluster id, which the cluster got with its first epoch (Member.MayFound). It
	// is 0 if the id is not known. The id is needed because the same members may begin a new
	// cluster after losing everything, while a member that was down still has a journal of the old
	// cluster. Package replica calls this value the secret number, and shows only a hash of it.
	Founded uint64 `json:"founded,omitempty"`
	// History is when the cluster last continued from a state that may lack what clients have seen,
	// such as a backup or a state that an operator chose. It is a time as passed to Member.Now, or
	// 0 if that never happened.
	History uint64 `json:"history,omitempty"`
	// TakeOver is the last takeover in this history or before it.
	TakeOver TakeOver `json:"take_over,omitzero"`
}

// another reports whether both cluster ids are known, and differ.
func (o Origin) another(than Origin) bool {
	return o.Founded != than.Founded && o.Founded != 0 && than.Founded != 0
}

// Record is what a member stores on disk. The host must sync a changed Record before it sends the
// member's next messages.
type Record struct {
	// Directory is the directory number, which rises with each new directory of this member. It is
	// 0 if this directory has not taken part yet, or not since another directory replaced it.
	Directory uint64 `json:"directory"`
	// Fresh is set if the member has promised nothing under its current directory number.
	Fresh bool `json:"fresh,omitempty"`
	// Begun is the latest epoch that is known to have begun.
	Begun Epoch `json:"begun"`
	// Log is the number of the epoch that the journal belongs to. The journal contains the base of
	// that epoch, and may have entries of that epoch after the base. Log is 0 if the journal does
	// not count, because it is empty or a restored backup.
	Log uint64 `json:"log"`
	// Fetched is set if the journal may have entries that were fetched from other members. Such a
	// journal is not a restored backup, even if Log is 0.
	Fetched bool `json:"fetched,omitempty"`
	// Stale is set if the journal may lack entries that this member once stored. The journal then
	// does not count until the member has joined an epoch again.
	Stale bool `json:"stale,omitempty"`
	// Ends, if not nil, is the base of the epoch Log. The journal still has entries of an earlier
	// epoch after that base, and the host must set them aside.
	Ends *consensus.Position `json:"ends,omitempty"`
	// Yields is not nil if this member has missed takeovers. It says where they branched off from
	// this member's history. The host must set aside the journal's entries after that base.
	Yields *Fork `json:"yields,omitempty"`
	// Entered is the latest epoch in which this member has run. Since is the time at which the
	// member last started in that epoch.
	Entered uint64 `json:"entered"`
	Since   uint64 `json:"since,omitempty"`
	// Released is the index of an entry that this member has released in the epoch Begun. The
	// member may have released later entries too.
	Released uint64 `json:"released,omitempty"`
	// Promised, Accepted and Value are the Paxos state for the epoch after Begun: the highest
	// promised ballot, the last accepted ballot, and the base that was accepted under it.
	Promised Ballot             `json:"promised,omitempty"`
	Accepted Ballot             `json:"accepted,omitempty"`
	Value    consensus.Position `json:"value"`
	Origin                      // the origin that was accepted with Value
	// If Logged is set, Policy is the policy that the journal's last entry names. Otherwise it is
	// the weakest policy that this member was configured with during the epoch Log.
	Policy Policy `json:"policy"`
	Logged bool   `json:"logged,omitempty"`
	// Broken is set if entries may be missing at the end of the journal.
	Broken bool `json:"broken,omitempty"`
	// Others has the highest directory number of each other member.
	Others map[int]uint64 `json:"others,omitempty"`
	// Stored has a recent last index of each other member's journal, in the epoch Begun. A member
	// that later shows a shorter journal has an old copy of its directory.
	Stored map[int]uint64 `json:"stored,omitempty"`
	// Logs has the latest Log of each other member in this history. A member that later shows an
	// earlier Log has an old copy of its directory.
	Logs map[int]uint64 `json:"logs,omitempty"`
}

// makeMaps replaces the record's maps with copies that are not nil, so that it shares them with no
// other record.
func (r *Record) makeMaps() {
	for _, m := range []*map[int]uint64{&r.Others, &r.Stored, &r.Logs} {
		own := map[int]uint64{}
		maps.Copy(own, *m)
		*m = own
	}
}

func (r *Record) acceptNone() { r.Accepted, r.Value, r.Origin = 0, consensus.Position{}, Origin{} }
