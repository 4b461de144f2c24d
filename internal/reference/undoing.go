package reference

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"exchange/internal/logon"
)

// The cluster owns its reference data, and any file may be outdated. So each change that a file
// asks for is judged by what it would undo. State.undoes is the only judge:
//
//   - The command apply names such a change, and needs a confirmation (State.Undone).
//   - A difference that only undoes commands is no alarm (comparison.go).

// undoing says what a change would undo.
type undoing struct {
	// by is the highest source whose work the change would undo, or 0 if there is none.
	by source
	// outdated is true if the change does nothing but undo commands.
	outdated bool
	// revives is true if the change brings back access that was revoked.
	revives bool
}

// undoes judges the change from one entry to another. One of the two may be nil.
func (s *State) undoes(have, wanted *Entry) undoing {
	switch {
	case wanted == nil:
		by := s.addedBy(have.Key)
		return undoing{by: by, outdated: by == byCommand}
	case have == nil:
		return s.additionUndoes(wanted)
	}
	u := undoing{outdated: true}
	change := Change{Key: have.Key, From: have, To: wanted}
	for _, setting := range change.Settings() {
		by := cmp.Or(s.valueReplacedBy(wanted, setting.Key), s.versionReplacedBy(have, wanted, setting.Key))
		u.by = max(u.by, by)
		u.outdated = u.outdated && by == byCommand
		u.revives = u.revives || by != 0 && grantsAccess(wanted, setting)
	}
	return u
}

// additionUndoes judges an entry that the state lacks.
func (s *State) additionUndoes(wanted *Entry) undoing {
	h := s.histories[wanted.Key]
	removedBy := h.removedBy()
	if removedBy == 0 {
		_, shutOut := s.orders[wanted.Key]
		return undoing{revives: shutOut && h.files != 0}
	}
	return undoing{by: removedBy, outdated: removedBy == byCommand, revives: wanted.Kind.isLogin()}
}

// addedBy returns the source that has added an entry, or 0 for the bootstrap. A login's history
// names the source. Any other entry comes from a command unless a file has marked it (MarkFiled).
// So signing up a customer needs no note, and entries from releases without these marks are
// protected too.
func (s *State) addedBy(key Key) source {
	switch h := s.histories[key]; {
	case key.Kind.isLogin():
		return h.replacedBy(absent)
	case s.Managed && key.Kind != Schedule && h.files == 0:
		return byCommand
	case h.files == rolloutFile:
		return byRollout
	}
	return 0
}

// MarkFiled marks the calendars, instruments and participants that a replica's file adds.
func MarkFiled(changes []Change, replica int) {
	for i := range changes {
		if c := &changes[i]; c.Action() == "add" && !c.Kind.isLogin() {
			c.history = cmp.Or(c.history, &history{})
			c.history.files = 1 << replica
		}
	}
}

// valueReplacedBy returns the source that has replaced the value which an entry has for a setting,
// or 0 if none has. Removals and older releases note only whole versions and passwords.
func (s *State) valueReplacedBy(e *Entry, setting string) source {
	h, value := s.histories[e.Key], e.Settings[setting]
	by := s.pastValues[e.Key].replacedBy(setting, value)
	switch {
	case setting == PasswordKey && value != "":
		by = max(by, h.replacedBy(shortHash(value)))
	case value == "" && !e.Kind.isLogin():
		by = cmp.Or(by, s.addedBy(e.Key)) // The entry may have been added with the setting.
	}
	return cmp.Or(by, h.replacedBy(e.version()))
}

// versionReplacedBy returns the source that has replaced the version which an entry would have with
// just one of the wanted settings, or 0 if none has. So an edit of another setting does not hide a
// change that was noted only as a whole version.
func (s *State) versionReplacedBy(have, wanted *Entry, setting string) source {
	settings := map[string]string{}
	maps.Copy(settings, have.Settings)
	delete(settings, setting)
	if value, set := wanted.Settings[setting]; set {
		settings[setting] = value
	}
	return s.histories[have.Key].replacedBy(shortHash(settings))
}

// grantsAccess reports whether a change of a login's setting lets somebody do more. Both values of
// drop_copy do: one shows a participant's reports, and one allows orders. A login without networks
// may log on from everywhere.
func grantsAccess(wanted *Entry, c SettingChange) bool {
	switch c.Key {
	case PasswordKey:
		return c.To != "" || wanted.Settings["certificate"] == ""
	case "role":
		return !logon.Role(c.From).Includes(logon.Role(c.To))
	case "networks":
		return c.From != "" && grows(c.From, c.To)
	case "trade_capture":
		return c.To != "" && grows(c.From, c.To)
	}
	return c.Key == "certificate" || c.Key == "drop_copy"
}

// grows reports whether the second list has an item that the first lacks.
func grows(from, to string) bool {
	listed := strings.Split(from, ",")
	return slices.ContainsFunc(strings.Split(to, ","), func(item string) bool { return !slices.Contains(listed, item) })
}

// Undone names the logins whose revoked access the changes would bring back, and the other entries
// in which the changes would undo a command. For any file but a rolled-out one, a rollout counts as
// a command.
func (s *State) Undone(file *Data, changes []Change) (revived, undone []string, err error) {
	if err := s.recall(changes); err != nil {
		return nil, nil, err
	}
	for _, c := range changes {
		switch u := s.undoes(c.From, c.To); {
		case u.revives:
			revived = append(revived, c.Key.String())
		case u.by == byCommand, u.by == byRollout && !file.RolledOut:
			undone = append(undone, c.Key.String())
		}
	}
	return revived, undone, nil
}
