package demo

import (
	"fmt"

	"exchange/internal/demo/market"
	"exchange/internal/reference"
)

// merge combines two sets of changes of the reference data: the edits of the file since it was last
// applied, and the commands of operators in that time.
//
//   - What the file adds or drops is added or removed. A setting that the file changes is changed.
//   - All else stays as the operators have left it.
//   - What an operator has removed stays removed, whatever the file says about it.
type merge struct {
	// applied is the file as it was applied last, and wanted the file as it is now.
	applied, wanted *reference.Data
	now             *state
	record          *market.Record
	// removed has the firms that an operator has removed. The file says nothing about a later
	// holder of such a name.
	removed map[string]bool

	// kept says, for the user, which removals outlast the file.
	kept []string
}

// result returns the reference data that the market is to have.
func (m *merge) result() (*reference.Data, error) {
	var all []*reference.Entry
	for kind := range reference.Schedule + 1 {
		for _, have := range m.now.Entries(kind) {
			next, err := m.existing(have)
			if err != nil {
				return nil, err
			}
			if next != nil {
				all = append(all, next)
			}
		}
		for _, wanted := range m.wanted.Entries(kind) {
			if m.now.Entry(wanted.Key) == nil && m.adds(wanted) {
				all = append(all, wanted)
			}
		}
	}
	return reference.WholeData(all...), nil
}

// drops reports whether the file has had an entry, and no longer has it.
func (m *merge) drops(key reference.Key) bool {
	return m.applied.Entry(key) != nil && m.wanted.Entry(key) == nil
}

// existing returns what becomes of an entry of the market; nil: it is removed.
func (m *merge) existing(have *reference.Entry) (*reference.Entry, error) {
	applied, wanted, owner := m.applied.Entry(have.Key), m.wanted.Entry(have.Key), ownerOf(have)
	switch {
	case m.removed[owner]:
		return have, nil
	case m.drops(participantKey(owner)):
		return nil, nil
	case applied != nil && ownerOf(applied) != owner: // an operator has given the login to another
		return have, nil
	case applied != nil && wanted == nil:
		return nil, nil
	case wanted == nil:
		return have, nil
	case applied == nil && ownerOf(wanted) != owner:
		return nil, fmt.Errorf("an operator has added the %v for %s, and the file needs that name for %s; give %[3]s "+
			"another in [[%[4]s]]", have.Key, owner, ownerOf(wanted), have.Kind.Section())
	case applied == nil:
		return wanted, nil
	}
	edits := map[string]string{}
	for _, setting := range have.Kind.Settings() {
		if value := wanted.Settings[setting.Key]; value != applied.Settings[setting.Key] {
			edits[setting.Key] = value
		}
	}
	return have.With(edits)
}

// adds reports whether an entry of the file that the market lacks is added.
func (m *merge) adds(wanted *reference.Entry) bool {
	login := m.record.Login(wanted.Key)
	switch {
	case wanted.Kind == reference.Schedule:
		return true
	case m.removed[ownerOf(wanted)]:
		return false
	case m.applied.Entry(wanted.Key) != nil && !m.wasLeaving(ownerOf(wanted)), login != nil && login.Revoked:
		m.kept = append(m.kept, wanted.Key.String())
		return false
	}
	return true
}

// wasLeaving reports whether the last demo ended while it removed a firm. The applied file still
// has such a firm, but no operator has removed the entries that the market lacks.
func (m *merge) wasLeaving(firm string) bool {
	member := m.record.Members[firm]
	return member != nil && member.Standing == market.Leaving
}
