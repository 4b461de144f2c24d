package reference

import (
	"maps"
	"slices"

	"exchange/internal/config"
)

// Comparison sorts the differences between the state and a replica's file.
type Comparison struct {
	// Edits are the differences that an operator should resolve.
	Edits []Change
	// Outdated are the differences in which the file is merely older than a command.
	Outdated []Change
	// Unfiled are the removals of logins that came from a file, if this file no longer has their
	// section, and of commands' logins that the file's section lacks. A venue may want both.
	Unfiled []Change
}

// Compare returns the differences between the state and a file.
func (s *State) Compare(file *Data) (c Comparison, err error) {
	changes := s.Differences(file)
	if err := s.recall(changes); err != nil {
		return c, err
	}
	for _, change := range changes {
		switch {
		case !s.undoes(change.From, change.To).outdated:
			c.Edits = append(c.Edits, change)
		case change.RemovesLogin(): // Nobody records whether the file ever had it.
			c.Unfiled = append(c.Unfiled, change)
		default:
			c.Outdated = append(c.Outdated, change)
		}
	}
	for _, k := range loginKinds {
		for _, e := range s.entries[k] {
			if !file.has[k] && s.addedBy(e.Key) != byCommand {
				c.Unfiled = append(c.Unfiled, Change{Key: e.Key, From: e})
			}
		}
	}
	return c, nil
}

// RemovesLogin reports whether the change removes a session, an account or an operator.
func (c *Change) RemovesLogin() bool { return c.Kind.isLogin() && c.Action() == "remove" }

// Unapplied returns the differences between the state and a replica's file that come from the edits
// since an earlier version of that file. What the edits have not touched may be outdated.
func (s *State) Unapplied(before, now *Data) []Change {
	before, now = before.whole(), now.whole()
	return slices.DeleteFunc(s.Differences(now), func(c Change) bool {
		from, to := before.Entry(c.Key), now.Entry(c.Key)
		if from == nil || to == nil || c.From == nil || c.Problem != nil {
			return equal(from, to)
		}
		return !slices.ContainsFunc(c.Settings(), func(s SettingChange) bool {
			return from.Settings[s.Key] != to.Settings[s.Key]
		})
	})
}

// whole returns the data with all sections, so that deleting a whole section counts as an edit.
func (d *Data) whole() *Data {
	return WholeData(append(slices.Concat(d.entries[:]...), newEntry(config.Day{}))...)
}

// Equal reports whether two files have the same entries.
func (d *Data) Equal(other *Data) bool { return maps.EqualFunc(d.byKey, other.byKey, equal) }
