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

// Origin says which cluster an epoch belongs to, and which history of that cluster. A history is a
// line of epochs that continue each other. A new one begins whenever an operator forces the cluster
// to continue from a state that may lack acknowledged entries. The members agree on the Origin
// together with Epoch.Base.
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
	// TakeOver describes the last takeover, in which an operator replaced the voters. It stays set
	// if the cluster later begins another history without a takeover.
	TakeOver TakeOver `json:"take_over,omitzero"`
}

// another reports whether both cluster ids are known, and differ.
func (o Origin) another(than Origin) bool {
	return o.Founded != than.Founded && o.Founded != 0 && than.Founded != 0
}

// Record is what a member stores on disk. The caller must sync a changed Record before it sends the
// member's next messages.
type Record struct {
	// Directory numbers this member's data directory, so that the other members notice if the
	// directory is lost. The number rises with each new directory. It is 0 until this directory
	// takes part in the cluster. It may return to 0 if the member is found to have run with another
	// directory meanwhile.
	Directory uint64 `json:"directory"`
	// Fresh is set if the member has made no Paxos promise under the current value of Directory.
	Fresh bool `json:"fresh,omitempty"`
	// Begun is the latest epoch that is known to have begun.
	Begun Epoch `json:"begun"`
	// Log is the number of the epoch that the journal belongs to. The journal reaches the position
	// at which that epoch begins (Epoch.Base), and may have entries of that epoch after it. Log is
	// 0 if the journal is not part of the cluster's history, because it is empty or a restored
	// backup.
	//
	// If an operator forces the cluster to continue without this journal, epoch numbers may be used
	// again. Log is then lowered to at most 1, so that the journal counts as older than the new
	// epochs.
	Log uint64 `json:"log"`
	// Fetched is set if the journal may have entries that were fetched from other members. Such a
	// journal is not a restored backup, even if Log is 0.
	Fetched bool `json:"fetched,omitempty"`
	// Stale is set if the journal may lack entries that this member once stored. Until the member
	// has joined an epoch again, the journal does not count when the members choose where to
	// continue.
	Stale bool `json:"stale,omitempty"`
	// Ends is not nil if the journal still has entries of an earlier epoch that the cluster has
	// continued without. It is the position at which the journal must end, which is where the epoch
	// with the number Log begins. The caller must move the later entries out of the journal.
	Ends *consensus.Position `json:"ends,omitempty"`
	// Yields is not nil if this member has missed one or more takeovers, in which an operator
	// replaced the voters. It has the log position up to which this member's journal agrees with
	// the history of the new voters. The caller must move the later entries out of the journal.
	Yields *Fork `json:"yields,omitempty"`
	// Entered is the latest epoch in which this member has run. Since is the time at which the
	// member last started in that epoch. Both are reset to 0 when a new history begins.
	Entered uint64 `json:"entered"`
	Since   uint64 `json:"since,omitempty"`
	// Released is a lower bound on how far clients may have been answered in the epoch Begun. It is
	// the index of an entry whose answers this member was allowed to send. The members use it to
	// detect that a later epoch lacks acknowledged entries.
	Released uint64 `json:"released,omitempty"`
	// Promised, Accepted and Value are the Paxos state for the next epoch. They are the highest
	// promised ballot, the last accepted ballot, and the Epoch.Base that was accepted under that
	// ballot.
	Promised Ballot             `json:"promised,omitempty"`
	Accepted Ballot             `json:"accepted,omitempty"`
	Value    consensus.Position `json:"value"`
	Origin                      // the origin that was accepted with Value
	// Policy is a durability policy. If Logged is set, it is the policy recorded in the journal's
	// last entry. Otherwise it is the weakest policy that this member was configured with during
	// the epoch with the number Log.
	Policy Policy `json:"policy"`
	Logged bool   `json:"logged,omitempty"`
	// Broken is set if entries may be missing at the end of the journal.
	Broken bool `json:"broken,omitempty"`
	// Others has the highest known value of the field Directory for each other member.
	Others map[int]uint64 `json:"others,omitempty"`
	// Stored has a recent last index of each other member's journal, in the latest epoch (the field
	// Begun). A member that later shows a shorter journal has an old copy of its directory.
	Stored map[int]uint64 `json:"stored,omitempty"`
	// Logs has, for each other member, the highest epoch number that its journal is known to have
	// belonged to (its Record.Log). A member that later shows a lower number runs from an old copy
	// of its directory. Logs is cleared when a new history begins, because epoch numbers may then
	// repeat.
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
