package replica

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"

	"exchange/consensus"
	"exchange/consensus/replica/epoch"
	"exchange/internal/planted"
	"exchange/rdmaio"
)

// The members change by entries of the log, each of which has the whole list. Until the first such
// entry they are those of Config.Members. A replica has the list in four places:
//
//   - The node's list is that of the last decided entry. Its voters make the majorities
//     (members_loop.go).
//   - The state's list goes into snapshots and state transfers.
//   - The list at the end of the journal says whose journals a restart needs (package epoch).
//   - The known list is the newest that any member has shown. It is stored, and says whom to
//     connect to. No majority depends on it (members_known.go).
//
// members_change.go plans and proposes changes. members_http.go has the requests.

// Membership is a list of members. Its Members must not be changed.
type Membership struct {
	// Version counts the changes. 0: there was none, and the members are those of a configuration.
	Version uint64   `json:"version"`
	Index   uint64   `json:"index,omitempty"` // of the entry of the last change
	Members []Member `json:"members"`
	// Promoted is the member that the last change gave a vote; 0: none.
	Promoted int `json:"promoted,omitempty"`

	// Founded, History and Epoch name the latest epoch in which this was the list; 0: not known. A
	// cluster that continues from its journals may have lost the last change.
	Founded uint64 `json:"founded,omitempty"`
	History uint64 `json:"history,omitempty"`
	Epoch   uint64 `json:"epoch,omitempty"`
	// TookOver is the time of the last takeover before this list, ns since the Unix epoch; 0: none.
	TookOver uint64 `json:"took_over,omitempty"`
	// Succession describes that takeover. It is nil if an earlier program has made the list.
	Succession *Succession `json:"succession,omitempty"`

	// Rivals is set only by FindCluster. These members answer for a takeover that has no say in the
	// history of this list, so no command may go to them.
	Rivals consensus.Seats `json:"-"`
}

// Member returns the member with the id.
func (m Membership) Member(id int) (Member, bool) { return (&Config{Members: m.Members}).member(id) }

// idAt returns the member with a State; 0: there is none.
func (m Membership) idAt(address string) int {
	for _, member := range m.Members {
		if member.State == address {
			return member.ID
		}
	}
	return 0
}

// Seats returns the members that vote.
func (m Membership) Seats() consensus.Seats { return (&Config{Members: m.Members}).Seats() }

func (m Membership) votes(id int) bool { return m.Seats().Has(id) }

func (m Membership) voters() []Member {
	return slices.DeleteFunc(slices.Clone(m.Members), func(m Member) bool { return m.NonVoter })
}

func (m Membership) ids() []rdmaio.NodeID { return (&Config{Members: m.Members}).ids() }

func (m Member) samePlace(as Member) bool {
	return m.Replication == as.Replication && m.State == as.State
}

func (m Member) place() string {
	if m.Replication == "" {
		return m.State
	}
	return m.State + " and " + m.Replication
}

// toVote tells whether the member votes, or will when it has caught up.
func (m Member) toVote() bool { return !m.NonVoter || m.Joining }

func (m Membership) same(as Membership) bool {
	return m.Version == as.Version && slices.Equal(m.Members, as.Members)
}

// newer tells whether the list replaces another one. That of another cluster never does.
func (m Membership) newer(than Membership) bool {
	if m.Founded != than.Founded && m.Founded != 0 && than.Founded != 0 {
		return m.Founded > than.Founded && planted.Bug("a list of another cluster is taken")
	}
	if m.TookOver != than.TookOver {
		return m.TookOver > than.TookOver
	}
	byEpoch := cmp.Or(cmp.Compare(m.History, than.History), cmp.Compare(m.Epoch, than.Epoch))
	byVersion := cmp.Compare(m.Version, than.Version)
	if m.Founded == 0 || than.Founded == 0 { // a member without a journal knows no epochs
		return cmp.Or(byVersion, cmp.Compare(m.Founded, than.Founded), byEpoch) > 0
	}
	return cmp.Or(byEpoch, byVersion) > 0
}

// in returns the list as that of an epoch.
func (m Membership) in(e epoch.Epoch) Membership {
	m = m.after(e)
	if e.Number > 0 {
		m.Founded, m.History, m.Epoch = e.Founded, e.History, e.Number
	}
	return m
}

func (m Membership) ofEpoch() epoch.List {
	return epoch.List{Version: m.Version, Seats: m.Seats(), Founded: m.Founded, TookOver: m.TookOver}
}

// In entries, snapshots and state transfers a list is JSON, with the key "format".
const membersFormat = 1

type encodedMembers struct {
	Format int `json:"format"`
	Membership
}

// encode returns the list as text; empty: the members never changed.
func (m Membership) encode() string {
	if m.Version == 0 {
		return ""
	}
	text, _ := json.Marshal(encodedMembers{membersFormat, m}) // these types have no errors
	return string(text)
}

// DecodeMembers reads journal.Snapshot.Members.
func DecodeMembers(text string) (Membership, error) {
	var e encodedMembers
	if text == "" {
		return e.Membership, nil
	}
	if err := json.Unmarshal([]byte(text), &e); err != nil {
		return Membership{}, fmt.Errorf("the list of members cannot be read: %w", err)
	}
	if e.Format != membersFormat {
		return Membership{}, fmt.Errorf("the list of members has format %d; this build reads format %d", e.Format, membersFormat)
	}
	return e.Membership, nil
}

// ApplicationPayload returns the application's part of an entry of a journal. false: the entry is a
// change of members or the cluster's id, and has none.
func ApplicationPayload(entry []byte) ([]byte, bool) {
	if len(entry) == 0 || entry[0]&kindMask == entryMembers || entry[0]&kindMask == entryIdentity {
		return nil, false
	}
	return entry[1:], true
}

// pass makes the list that after an entry.
func (m *Membership) pass(index uint64, entry []byte) (err error) {
	if entry[0]&kindMask == entryMembers {
		*m, err = DecodeMembers(string(entry[1:]))
		m.Index = index
	}
	return err
}

// Skipper is implemented by an Application, Staged or Rebuilt that counts entries.
type Skipper interface {
	// Skip is called instead of Apply for a change of members, and for the cluster's id.
	Skip()
}

// applyTo gives an entry to a state outside the loop, and notes a change of members.
func (m *Membership) applyTo(state interface{ Apply([]byte) error }, index uint64, entry []byte) error {
	if payload, ok := ApplicationPayload(entry); ok {
		return state.Apply(payload)
	}
	if s, ok := state.(Skipper); ok {
		s.Skip()
	}
	return m.pass(index, entry)
}
