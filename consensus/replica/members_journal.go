package replica

import (
	"exchange/consensus/journal"
	"exchange/internal/consensus/epoch"
)

// storeMembers writes a list of members into the epoch file, and tells the epoch.Member to exchange
// messages with those members. It does nothing if the file has that list already. The caller holds
// s.mu.
func (s *storage) storeMembers(m *epoch.Member, list *Membership) error {
	if s.file.Members == list {
		return nil
	}
	s.file.Members = list
	if err := s.file.write(s.options.Disk, s.dir); err != nil {
		return err
	}
	var ids []int
	for _, member := range list.Members {
		ids = append(ids, member.ID)
	}
	m.SetPeers(ids)
	return nil
}

// noteMembers keeps s.members up to date. It is called for each entry that is appended to the
// journal.
func (s *storage) noteMembers(r *journal.Record) {
	if r.Payload[0]&kindMask != entryMembers {
		return
	}
	list := new(Membership)
	if err := list.pass(r.After.Index, r.Payload); err != nil {
		s.r.Fail(err)
	}
	s.members.Store(list)
}

// findMembers reads the list of members at the end of the journal into s.members, unless it is
// there already. The loop must not be running. findMembers reports no error, because an unreadable
// journal also makes loading the state fail, and that happens before the list is used.
func (s *storage) findMembers() {
	if known := s.members.Load(); s.lost || known != nil && known.Index <= s.at.Index {
		return
	}
	var from journal.Snapshot
	for _, snapshot := range s.journal.Snapshots() {
		if snapshot.At.Index <= s.at.Index && s.has(snapshot.At) {
			from = snapshot
			break
		}
	}
	list, err := DecodeMembers(from.Members)
	if err == nil {
		err = s.replay(from.At, s.at.Index, func(e journal.Record) error { return list.pass(e.After.Index, e.Payload) })
	}
	s.members.Store(nil)
	if err == nil {
		s.members.Store(&list)
	}
}

// tellMembers tells the epoch.Member, which agrees on epochs with the other replicas, who the
// voters are at the end of the journal. The replica also adopts the journal's list of members, if
// that list belongs to this cluster and is newer than the list that the replica knows.
func (s *storage) tellMembers(m *epoch.Member) {
	var list Membership
	if known := s.members.Load(); known != nil {
		list = *known
	}
	m.SetList(list.ofEpoch())
	if list.Version > 0 && list.ofEpoch().Holds(s.file.Record.Begun) {
		s.r.hear(list)
	}
}

// JournalMembers returns the list of members as of the last entry of the journal in a directory.
// The directory may also be a folder of entries that the cluster has given up. If the result's
// Version is 0, the members were never changed, and the list may be empty.
func JournalMembers(dir string) (list Membership, err error) {
	view, err := journal.Inspect(dir, journal.Options{Disk: journal.ReadOnlyDisk()})
	if err != nil {
		return list, err
	}
	from := view.First()
	for _, snapshot := range view.Snapshots() {
		if snapshot.At.Index >= from.Index && snapshot.At.Index <= view.Last().Index {
			from = snapshot.At
			list, err = DecodeMembers(snapshot.Members)
		}
	}
	if err != nil {
		return list, err
	}
	entries, err := view.Read(from.Index)
	if err != nil {
		return list, err
	}
	defer entries.Close()
	for entries.Position().Index < view.Last().Index {
		e, err := entries.Next()
		if err == nil && len(e.Payload) > 0 {
			err = list.pass(e.After.Index, e.Payload)
		}
		if err != nil {
			return list, err
		}
	}
	return list, nil
}
