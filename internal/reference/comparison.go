package reference

import "slices"

// Comparison sorts the differences between the state and a replica's file.
type Comparison struct {
	// Edits are the differences that an operator should resolve.
	Edits []Change
	// Outdated are the differences in which the file is merely older than a command.
	Outdated []Change
	// Unfiled are the removals of logins that came from a file, if this file no longer has their
	// section, and of commands' logins that a file with FoundsOnly lacks. A venue may want both.
	Unfiled []Change
}

// Compare returns the differences between the state and a file.
func (s *State) Compare(file File) (c Comparison, err error) {
	changes := s.Differences(file.Data)
	if err := s.recallAudited(changes); err != nil {
		return c, err
	}
	for _, change := range changes {
		switch {
		case !s.isOutdated(file, &change):
			c.Edits = append(c.Edits, change)
		case file.FoundsOnly && change.RemovesLogin(): // Nobody records whether the file ever had it.
			c.Unfiled = append(c.Unfiled, change)
		default:
			c.Outdated = append(c.Outdated, change)
		}
	}
	for _, k := range loginKinds {
		for _, e := range s.entries[k] {
			if removal := (Change{Key: e.Key, From: e}); !file.Data.has[k] && !s.isOutdated(file, &removal) {
				c.Unfiled = append(c.Unfiled, removal)
			}
		}
	}
	return c, nil
}

// isOutdated is false for anything that was deleted from the file, even if a command has added it.
// Whoever has deleted it must learn that it stays.
func (s *State) isOutdated(file File, c *Change) bool {
	deleted := c.RemovesLogin() && (s.histories[c.Key].files&(1<<file.Replica) != 0 || file.AsksFor(c))
	return !deleted && !s.lacksSighted(file, c) && s.undoes(c.From, c.To).outdated
}

// RemovesLogin reports whether the change removes a session, an account or an operator.
func (c *Change) RemovesLogin() bool { return c.Kind.followsFiles() && c.Action() == "remove" }

// AsksFor reports whether a difference comes from an edit that is being reloaded.
func (f File) AsksFor(c *Change) bool {
	if f.Before == nil {
		return false
	}
	old, now := f.Before.Entry(c.Key), f.Data.Entry(c.Key)
	if old == nil || now == nil {
		return old != now
	}
	return slices.ContainsFunc(c.Settings(), func(s SettingChange) bool { return old.Settings[s.Key] != now.Settings[s.Key] })
}
