package replica

import (
	"fmt"
	"time"

	"exchange/consensus"
	"exchange/consensus/replica/epoch"
)

// Journals of one epoch have the same entries, as far as they go. One that has others is of a
// cluster that began anew while this replica was away (Config.Found). It would take this replica's
// last entry for one of its own future, and nobody could lead.

// History is when the cluster last continued from a state that may lack what clients have seen: a
// member that an operator chose, or a backup. Zero: it never did. All replicas give the same time.
// It is known when Config.Joined is called.
func (r *Replica) History() (began time.Time) {
	if r.storage == nil {
		return began
	}
	if at := r.storage.record().Begun.History; at != 0 {
		began = time.Unix(0, int64(at))
	}
	return began
}

// StoredHistory returns when the latest history began that a replica's directories know, ns since
// the Unix epoch; 0: it is the first one, or they cannot be read. cfg is used as by StoredMembers.
func StoredHistory(cfg *Config) int64 {
	f, err := cfg.membersFile()
	if err != nil || f.Cluster != cfg.Cluster || f.ID != cfg.ID {
		return 0
	}
	list, _ := StoredMembers(cfg)
	return int64(max(f.Record.Begun.History, list.TookOver))
}

// HistoryIsTagged tells whether a history began without a member of an earlier program. Otherwise
// an application has to make its ids from History as that program does.
func HistoryIsTagged(history time.Time) bool {
	return epoch.Origin{History: uint64(history.UnixNano())}.Tagged()
}

// compareJournals compares this journal with those of the members of an epoch, before the replica
// joins them. shared: one of them has all entries of this journal. What cannot be compared is no
// error.
func (s *storage) compareJournals(in epoch.Epoch) (shared bool, err error) {
	for _, m := range s.r.others() {
		i, answers := s.peer(m.ID)
		if !answers || !hasEntriesOf(i, in) || s.at.Index == 0 {
			continue
		}
		index := min(i.Last.Index, s.at.Index)
		own, known := s.positionAt(index)
		other, told := i.Last, true
		if index < i.Last.Index {
			other, told = s.positionOf(m, index)
		}
		if !known || !told {
			continue
		}
		if own != other && s.record().Log == in.Number {
			return false, s.beganAnew(fmt.Sprintf("replica %d has another entry %d than", m.ID, index))
		}
		return other == s.at, nil
	}
	return false, nil
}

// hasEntriesOf tells whether a member's journal counts in an epoch, and is not empty.
func hasEntriesOf(i epoch.Info, in epoch.Epoch) bool {
	return i.Begun == in && i.Log == in.Number && i.Counts && i.Last.Index > 0
}

// memberHas tells whether a position is one of another member's journal.
func (s *storage) memberHas(m Member, at consensus.Position) bool {
	if i, _ := s.peer(m.ID); i.Last == at && (i.Counts || at.Index > 0) {
		return true
	}
	if at.Index == 0 {
		return false
	}
	other, told := s.positionOf(m, at.Index)
	return told && other == at
}

func (s *storage) beganAnew(why string) error {
	return fmt.Errorf("%s the journal %s: a new cluster was started without this replica. "+
		"To join it, move this journal away. To go back to the orders in it, move those of the others away instead, while all are stopped, and see exchange recover", why, s.dir)
}

// positionAt is the position behind an entry of this journal.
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

// positionOf is the same of another member.
func (s *storage) positionOf(m Member, index uint64) (consensus.Position, bool) {
	life, end := s.untilStopped()
	defer end()
	client := s.r.cfg.httpClient(thereTimeout, 0)
	defer client.CloseIdleConnections()
	record, err := (&otherRecords{life: life, client: client, member: m, after: index - 1, one: true}).Next()
	return record.After, err == nil && record.After.Index == index
}
