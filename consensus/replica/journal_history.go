package replica

import (
	"fmt"
	"time"

	"exchange/consensus"
	"exchange/consensus/replica/epoch"
)

// All journals of one epoch have the same entries, as far as each journal goes. If another member's
// journal has different entries, that member belongs to a new cluster, which was begun while this
// replica was down (Config.Found). This replica must not join it. That cluster would mistake this
// replica's last entry for a future entry of its own, and no replica could lead.

// History returns when the cluster's current history began. A new history begins when the cluster
// continues from a state that may lack what clients have seen. Examples are a backup, and the
// journal of a member that an operator chose. The result is the zero time if that never happened,
// or if this replica has no journal. All replicas with a journal return the same time. It is known
// from the call of Config.Joined on.
func (r *Replica) History() (began time.Time) {
	if r.storage == nil {
		return began
	}
	if at := r.storage.record().Begun.History; at != 0 {
		began = time.Unix(0, int64(at))
	}
	return began
}

// StoredHistory reads from a replica's directories when the cluster last continued from a backup or
// at an operator's request (see Replica.History). The result is in ns since the Unix epoch. It is 0
// if that never happened, or if the directories cannot be read. cfg is used as in StoredMembers.
func StoredHistory(cfg *Config) int64 {
	f, err := cfg.membersFile()
	if err != nil || f.Cluster != cfg.Cluster || f.ID != cfg.ID {
		return 0
	}
	list, _ := StoredMembers(cfg)
	return int64(max(f.Record.Begun.History, list.TookOver))
}

// HistoryIsTagged takes a result of Replica.History. It reports whether, at that time, all members
// ran a release that marks (tags) such times. Releases with version 0 of the protocol in package
// epoch do not. If it returns false, an application must derive its ids from the time in the same
// way as those releases.
func HistoryIsTagged(history time.Time) bool {
	return epoch.Origin{History: uint64(history.UnixNano())}.Tagged()
}

// compareJournals compares this journal with the journal of one member of the epoch, before this
// replica joins the epoch. It returns true if that member has all entries of this journal. It
// returns an error if both journals belong to the epoch and differ. It uses the first member whose
// journal can be compared, and returns false if there is none.
func (s *storage) compareJournals(in epoch.Epoch) (shared bool, err error) {
	for _, m := range s.r.others() {
		i, answers := s.peer(m.ID)
		if !answers || !hasEntriesOf(i, in) || s.at.Index == 0 {
			continue
		}
		index := min(i.Last.Index, s.at.Index)
		own, known := s.positionAt(index)
		other, otherKnown := i.Last, true
		if index < i.Last.Index {
			other, otherKnown = s.positionOf(m, index)
		}
		if !known || !otherKnown {
			continue
		}
		if own != other && s.record().Log == in.Number {
			return false, s.beganAnew(fmt.Sprintf("replica %d has another entry %d than", m.ID, index))
		}
		return other == s.at, nil
	}
	return false, nil
}

// hasEntriesOf reports whether a member's journal is not empty, and is a valid journal of the given
// epoch.
func hasEntriesOf(i epoch.Info, in epoch.Epoch) bool {
	return i.Begun == in && i.Log == in.Number && i.Counts && i.Last.Index > 0
}

// memberHas reports whether another member's journal contains the position.
func (s *storage) memberHas(m Member, at consensus.Position) bool {
	if i, _ := s.peer(m.ID); i.Last == at && (i.Counts || at.Index > 0) {
		return true
	}
	if at.Index == 0 {
		return false
	}
	other, known := s.positionOf(m, at.Index)
	return known && other == at
}

func (s *storage) beganAnew(why string) error {
	return fmt.Errorf("%s the journal %s: a new cluster was started without this replica. "+
		"To join it, move this journal away. "+
		"To go back to the orders in it, move those of the others away instead, "+
		"while all are stopped, and see exchange recover", why, s.dir)
}

// positionAt returns the position after the entry with the given index in this journal. It returns
// false if it cannot read that entry.
func (s *storage) positionAt(index uint64) (consensus.Position, bool) {
	if index == s.at.Index {
		return s.at, true
	}
	if index <= s.journal.First().Index {
		return consensus.Position{}, false
	}
	record, err := s.recordAt(index)
	return record.After, err == nil
}

// positionOf asks another member for the position after the entry with the given index in that
// member's journal.
func (s *storage) positionOf(m Member, index uint64) (consensus.Position, bool) {
	life, end := s.untilStopped()
	defer end()
	client := s.r.cfg.httpClient(probeTimeout, 0)
	defer client.CloseIdleConnections()
	record, err := (&otherRecords{life: life, client: client, member: m, after: index - 1, one: true}).Next()
	return record.After, err == nil && record.After.Index == index
}
