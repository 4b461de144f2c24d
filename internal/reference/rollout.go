package reference

import (
	"cmp"
	"maps"
	"slices"
)

// A rollout is the apply of a file with the setting rolled_out. A tool such as Helm applies that
// file at each upgrade, while customers sign up by commands. So the file describes only a part of
// the market: the entries and the settings that it names, or that an earlier version has named.
//
//  1. State.Rollout adds to the file what only commands have added, and finds the differences.
//  2. State.RolledOut notes that the file has named its entries and their settings, so that the
//     next version removes those that it lacks.

// rolloutNote names the note with the digest of the last file that was applied completely.
const rolloutNote = "rollout"

// Rollout is what a rolled-out file asks for.
type Rollout struct {
	Changes []Change
	// Overridden are the differences that stay, because the file is the same as at the last
	// rollout, and commands have acted since.
	Overridden []Change
	// Dropped are the removals among Changes of logins whose whole section the file no longer has.
	Dropped []Change
}

// Rollout compares the state with a rolled-out file.
func (s *State) Rollout(file *Data) (r Rollout, err error) {
	if err := s.recallAll(file); err != nil {
		return r, err
	}
	wanted, err := s.withCommanded(file)
	if err != nil {
		return r, err
	}
	// A cluster without the note cannot tell whether the file was edited.
	edited := s.lastRollout != "" && s.lastRollout != file.digest()
	for _, c := range s.Differences(wanted) {
		if c.To == nil && s.Entry(c.Key) == nil {
			continue // A login that is shut out is no file's.
		}
		if !edited && s.undoes(c.From, c.To).outdated {
			r.Overridden = append(r.Overridden, c)
			continue
		}
		r.Changes = append(r.Changes, c)
		if !file.has[c.Kind] {
			r.Dropped = append(r.Dropped, c)
		}
	}
	return r, nil
}

// recallAll reads what the market remembers of its own entries and of the file's.
func (s *State) recallAll(file *Data) error {
	var named, all []Key
	for _, e := range slices.Concat(file.entries[:]...) {
		named = append(named, e.Key)
	}
	for _, e := range slices.Concat(s.entries[:]...) {
		if file.Entry(e.Key) == nil {
			all = append(all, e.Key)
		}
	}
	if err := s.ReadHistories(append(all, named...)...); err != nil {
		return err
	}
	return s.readPastValues(named)
}

// withCommanded returns the file with the entries and the settings that only commands have added.
// It has every kind of login, because a login must not outlive its section unnoticed. But before
// the first rollout, a missing section may have been left to commands long ago.
func (s *State) withCommanded(file *Data) (*Data, error) {
	wanted := NewData()
	for k := range numKinds {
		wanted.has[k] = file.has[k] || (k.isLogin() && s.lastRollout != "")
		if !wanted.has[k] {
			continue
		}
		for _, have := range s.entries[k] {
			if file.Entry(have.Key) == nil && s.isCommanded(have.Key) && !s.isAddedAgain(have.Key) {
				wanted.put(have)
			}
		}
		for _, e := range file.entries[k] {
			merged, err := s.withCommandedSettings(file, e)
			if err != nil {
				return nil, err
			}
			wanted.put(merged)
		}
	}
	return wanted, nil
}

// withCommandedSettings returns an entry of the file with the settings that only commands have set.
// A reference price is an action, so the file gives each price only once.
func (s *State) withCommandedSettings(file *Data, e *Entry) (*Entry, error) {
	have := s.Entry(e.Key)
	if have == nil {
		return e, nil
	}
	kept := map[string]string{}
	if price := file.rolledOutPrice(e.Key); price != "" && price == s.histories[e.Key].price {
		kept[PriceKey] = have.Settings[PriceKey]
	}
	for setting, value := range have.Settings {
		firstSetBy := s.pastValues[e.Key].replacedBy(setting, unsetValue(e.Key, setting))
		commanded := firstSetBy == byCommand || (firstSetBy == 0 && s.isCommanded(e.Key))
		if commanded && !file.names(e, setting) {
			kept[setting] = value
		}
	}
	if len(kept) == 0 {
		return e, nil
	}
	return e.With(kept)
}

// isCommanded reports whether a command has added an entry, and no rollout has named it since.
func (s *State) isCommanded(key Key) bool {
	if key.Kind == Schedule {
		return s.histories[key].replacedBy(absent) == byCommand
	}
	return s.addedBy(key) == byCommand
}

// isAddedAgain reports whether an entry for which State.isCommanded holds was in the last rollout's
// file. Commands have then removed it, and have added it again.
func (s *State) isAddedAgain(key Key) bool {
	return s.lastRollout != "" && s.histories[key].namedBy == s.lastRollout
}

// RolledOut is Commanded for the changes of a Rollout. It appends changes that have only notes.
func (s *State) RolledOut(file *Data, changes []Change) []Change {
	changed := map[Key]bool{}
	for i := range changes {
		c := &changes[i]
		changed[c.Key] = true
		c.history = new(s.histories[c.Key].after(byRollout, c.From, c.To))
		c.pastValues = s.pastValues[c.Key].after(byRollout, c.From, c.To)
		if c.To != nil {
			s.adopt(c, file, c.To)
		}
		if c.price != nil { // After a failed rollout, the earlier file must give its price again.
			c.history.price = ""
		}
	}
	for _, have := range slices.Concat(s.entries[:]...) {
		c := Change{Key: have.Key}
		switch {
		case changed[have.Key]:
		case file.Entry(have.Key) != nil:
			s.adopt(&c, file, have)
		case s.lastRollout == "" && !s.isCommanded(have.Key) && have.Kind != Schedule:
			// The first rollout leaves the sections that it lacks to commands for good.
			c.history = new(s.histories[have.Key].with(byCommand, absent))
		}
		if c.history != nil || c.pastValues != nil {
			changes = append(changes, c)
		}
	}
	return slices.Concat(changes, s.marks(file, changes), s.EndOfRollout(file))
}

// marks returns the changes that note the file's reference prices, and its entries that stay
// removed. They follow the other changes, or a price could count as given after a failed rollout.
func (s *State) marks(file *Data, changes []Change) (marks []Change) {
	histories, added := maps.Clone(s.histories), map[Key]bool{}
	for _, c := range changes {
		if c.history != nil {
			histories[c.Key] = *c.history
		}
		if c.Action() == "add" {
			added[c.Key] = true
		}
	}
	digest := file.digest()
	for _, e := range slices.Concat(file.entries[:]...) {
		h := histories[e.Key]
		h.price = file.rolledOutPrice(e.Key)
		if s.Entry(e.Key) == nil && !added[e.Key] {
			h.namedBy = digest
		}
		if h.note() != histories[e.Key].note() {
			marks = append(marks, Change{Key: e.Key, history: &h})
		}
	}
	return marks
}

// adopt adds to a change the notes which say that an entry is the file's, and which of its settings
// are. The argument result is the entry after the change.
func (s *State) adopt(c *Change, file *Data, result *Entry) {
	if c.Action() == "add" || s.isCommanded(c.Key) {
		h := cmp.Or(c.history, new(s.histories[c.Key])).with(byRollout, absent)
		if !c.Kind.isLogin() {
			h.files = rolloutFile
		}
		c.history = &h
	}
	before := s.pastValues[c.Key]
	for _, setting := range c.Kind.Settings() {
		if c.pastValues != nil {
			before = c.pastValues
		}
		isFiled := file.names(file.Entry(c.Key), setting.Key)
		unset := unsetValue(c.Key, setting.Key)
		wasFiled := before.replacedBy(setting.Key, unset) != byCommand
		switch {
		case result.Settings[setting.Key] == unset:
		case isFiled && !wasFiled:
			c.pastValues = before.with(byRollout, setting.Key, unset)
		case !isFiled && wasFiled && c.Action() != "add" && s.isCommanded(c.Key):
			c.pastValues = before.with(byCommand, setting.Key, unset)
		}
	}
}

// EndOfRollout returns the change which notes that a file is applied, unless the market has that
// note, or the file is not rolled out. It must be the last change.
func (s *State) EndOfRollout(file *Data) []Change {
	if !file.RolledOut || s.lastRollout == file.digest() {
		return nil
	}
	return []Change{{rollout: file.digest()}}
}

// names reports whether the file says anything of a setting of its entry, even that it is false.
func (d *Data) names(e *Entry, setting string) bool {
	return slices.Contains(d.written[e.Key], setting)
}

// rolledOutPrice returns the hash of the reference price that a rolled-out file has for one of its
// entries. It is empty without a price, and for any other file.
func (d *Data) rolledOutPrice(key Key) string {
	if price := d.Entry(key).Settings[PriceKey]; d.RolledOut && price != "" {
		return shortHash(price)
	}
	return ""
}

// digest is equal for files with the same reference data. A note keeps it, so it must never change.
func (d *Data) digest() string {
	var versions []string
	for _, e := range slices.Concat(d.entries[:]...) {
		versions = append(versions, shortHash([]any{e.Key.String(), e.version(), d.written[e.Key]}))
	}
	slices.Sort(versions)
	return shortHash(versions)
}
