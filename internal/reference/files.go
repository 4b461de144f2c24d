package reference

import (
	"math/bits"
	"slices"
	"strings"

	"exchange/book"
	"exchange/internal/config"
	"exchange/internal/listing"
)

// With the setting file_founds_only, a replica's file changes nothing once the market is founded.
// Otherwise, this is what it changes without a command:
//
//  1. It adds what the cluster has never had: entries, and the first rules of an entry (rules.go).
//  2. At SIGHUP, the edits of sessions, accounts and operators since the replica read the file last
//     take effect at once.
//  3. At a start, such an edit takes effect when no majority of the files has the entry as it was.
//  4. A start never undoes a SIGHUP or a command, and a SIGHUP never undoes a command (undoing.go).
//     But a login that was up to date in the file may be edited back to an earlier value. And
//     a new password counts even if the rest of its edit does not.
//  5. Neither revives a login or a password, and a start brings back no removed entry at all.
//  6. But a file that is rolled out takes back what it has changed at an earlier start.
//  7. No file brings an earlier login back to a participant that has the name of a removed one.
//
// Every other difference stays until an operator resolves it. So do the rates of fee_losses.go.

// File is the reference data in a replica's file.
type File struct {
	Replica int
	Data    *Data
	// Before is the file as it was before a SIGHUP; nil: there was none since it was followed.
	Before *Data
	// RolledOut: a tool writes the files. One that returns to an old entry is a rollback, and no
	// forgotten copy.
	RolledOut bool
	// FoundsOnly is the setting file_founds_only.
	FoundsOnly bool
	// Reload is a random id of the SIGHUP, if Before is set. LastReload is the id of the replica's
	// last reload that the leader has followed, as far as the replica knows. Older programs send
	// neither, and LastReload is then nil.
	Reload     string
	LastReload *string
}

// Founded reports whether a market has its first reference data. A leader opens a new market only
// after it has followed its own file. A later day also begins at Start of Messages, but stays there
// only while it has unfinished work.
func Founded(m *book.Market) bool {
	isNew := m.Phase() == 0 || m.Phase() == book.StartOfMessages && m.Unfinished() == 0
	return m.Behaviour() >= book.ReferenceBehaviour && !isNew
}

// Ignores reports whether a file may change nothing any more. A market that was founded before
// cluster version 12 still needs a file once, for the settings of its sessions.
func (s *State) Ignores(file File) bool {
	lacksSettings := len(s.ShutOut) > 0 && s.AwaitsFirstFile()
	return file.FoundsOnly && s.founded && !lacksSettings
}

// following is the work of Follow.
type following struct {
	*State
	file     File
	replicas int
	members  uint64 // a bit for each member of the cluster
	bit      uint64
	changes  []Change
	added    map[Key]bool
}

// Follow returns the changes that a file makes in the cluster of cfg. After they are made, it
// returns none.
func (s *State) Follow(file File, cfg *config.Config) []Change {
	if s.Ignores(file) {
		return nil
	}
	f := following{State: s, file: file, bit: 1 << file.Replica, added: map[Key]bool{}}
	members := cfg.Current()
	f.replicas = min(len(members), len(cfg.Members)) // a host that has joined has no such file
	for _, m := range members {
		f.members |= 1 << m.ID
	}
	f.members |= f.bit // the list of a new member may be old
	listed := s.listed(func(*Entry) bool { return true })
	for k := range Schedule {
		if k.followsFiles() {
			f.dropped(k)
		}
		for _, wanted := range file.Data.entries[k] {
			if have := s.Entry(wanted.Key); have == nil {
				f.add(wanted, listed)
			} else if k.followsFiles() {
				f.edit(have, wanted)
			} else {
				f.addRules(have, wanted, listed)
			}
		}
	}
	for _, e := range s.ShutOut { // a file without it agrees with the state
		if file.Data.has[e.Kind] && file.Data.Entry(e.Key) == nil {
			f.agree(e.Key, s.histories[e.Key].files|f.bit)
		}
	}
	return ordered(s.withoutLosses(f.changes))
}

// history leaves out the files of removed members. They never change, and would outvote the others.
func (f *following) history(key Key) history {
	h := f.histories[key]
	h.files &= f.members
	return h
}

// before returns an entry of the file before a SIGHUP. signalled is false if there was no SIGHUP,
// or the file said nothing of the kind then.
func (f *following) before(key Key) (e *Entry, signalled bool) {
	if b := f.file.Before; b != nil && b.has[key.Kind] {
		return b.Entry(key), true
	}
	return nil, false
}

// possible tells whether the book can take an entry by then.
func (f *following) possible(e *Entry) bool {
	if f.checkStorable(e) != nil {
		return false
	}
	exists := func(key Key) bool { return f.Entry(key) != nil || f.added[key] }
	if payee := e.payee(); payee.Name != "" && (f.held.uncovered[payee.Name] ||
		!exists(payee) && (f.file.Data.Entry(payee) == nil || f.WasRemoved(payee))) {
		return false
	}
	if name, isSession := e.Settings["participant"]; isSession {
		return exists(Key{Participant, name}) && !e.tooLong()
	} else if name, follows := e.Settings["calendar"]; follows {
		return exists(Key{Calendar, name})
	}
	return e.Kind != Calendar || f.Behaviour >= book.VenueBehaviour
}

// hasRulesFor tells whether the behaviour in force takes the rules of an entry.
func (f *following) hasRulesFor(e *Entry) bool {
	if e.hasWholeCapacity() {
		return f.Behaviour >= wholeCapacityBehaviour
	}
	if e.isOmnibus() {
		return f.Behaviour >= book.MakersBehaviour
	}
	return f.Behaviour >= book.IsolationBehaviour || f.Behaviour >= book.VenueBehaviour && !e.hasMoney()
}

// addRules gives an entry its first rules. It may have been added under an older behaviour, or by
// a leader that died between the two records. It has a history if a command has removed its rules.
func (f *following) addRules(have, wanted *Entry, listed *listing.Set) {
	if !f.hasRulesFor(wanted) || !wanted.hasRules() || have.hasRules() ||
		len(f.history(have.Key).past) > 0 || !f.possible(wanted) {
		return
	}
	if to, err := resolve(listed, have.withRulesOf(wanted)); err == nil && to.hasRules() {
		f.changes = append(f.changes, Change{Key: have.Key, From: have, To: to})
	}
}

func (f *following) add(wanted *Entry, listed *listing.Set) {
	if !f.hasRulesFor(wanted) {
		wanted = wanted.withoutRules() // they follow when the behaviour is raised
	}
	h, by := f.history(wanted.Key), byStart
	if old, signalled := f.before(wanted.Key); signalled && old == nil {
		by = bySIGHUP
	}
	if h.removedBy() != 0 && !f.bringsBack(by, h, wanted) || !f.possible(wanted) {
		return
	}
	if _, shutOut := f.orders[wanted.Key]; shutOut && by == byStart && h.files != 0 && !f.tips(h.files) {
		f.agree(wanted.Key, h.files&^f.bit) // the files that lack it were here first
		return
	}
	to, err := resolve(listed, wanted)
	if err != nil || f.Behaviour < book.IsolationBehaviour && to.needsMoneyRules() {
		return
	}
	c := Change{Key: to.Key, To: to}
	if to.Kind.followsFiles() {
		if by == bySIGHUP {
			h = h.after(by, nil, to)
		}
		c.history = &history{files: f.bit, past: h.past}
	}
	f.changes, f.added[to.Key] = append(f.changes, c), true
}

// bringsBack reports whether the file may add an entry that was removed. The start that has removed
// it has left its replica's bit, so a replica that a rollout has not reached brings nothing back.
// If that member is gone, any file may.
func (f *following) bringsBack(by source, h history, wanted *Entry) bool {
	if by == byStart && !(f.file.RolledOut && (h.files == 0 || f.tips(h.files))) {
		return false
	}
	return !f.forbids(by, h, nil, wanted)
}

// forbids reports whether the file would undo too much if it replaced an entry.
func (f *following) forbids(by source, h history, have, wanted *Entry) bool {
	u := f.undoes(have, wanted)
	if !u.revives && !u.widens && f.editsCurrent(by, have, wanted) {
		return f.mayMeanRemoved(h, have, wanted)
	}
	return u.by > by || u.revives && !f.file.RolledOut || f.mayMeanRemoved(h, have, wanted)
}

// editsCurrent reports whether the file edits a login that was up to date in it, and leaves the
// login with its participant. Such an edit is newer than all commands and reloads. But it may come
// from an edited old copy, so the caller must not let it give access back.
func (f *following) editsCurrent(by source, have, wanted *Entry) bool {
	if have == nil || wanted == nil || have.Settings["participant"] != wanted.Settings["participant"] {
		return false
	}
	if by == byStart {
		return f.history(have.Key).files&f.bit != 0 && f.hasNewValue(have, wanted)
	}
	old, _ := f.before(have.Key)
	return equal(old, have)
}

// hasNewValue reports whether a setting would get a value that it has never had. Only that tells an
// edit from an old copy, because a file that lagged behind a command equals no past version.
func (f *following) hasNewValue(have, wanted *Entry) bool {
	change := Change{Key: have.Key, From: have, To: wanted}
	return slices.ContainsFunc(change.Settings(), func(s SettingChange) bool {
		return f.valueReplacedBy(wanted, s.Key) == 0
	})
}

func (f *following) edit(have, wanted *Entry) {
	h := f.history(have.Key)
	if equal(have, wanted) {
		f.agree(have.Key, h.files|f.bit)
		return
	}
	old, _ := f.before(have.Key)
	if old == nil || equal(old, wanted) {
		f.leave(have, wanted)
		return
	}
	edits := map[string]string{}
	for _, s := range have.Kind.Settings() {
		if old.Settings[s.Key] != wanted.Settings[s.Key] {
			edits[s.Key] = wanted.Settings[s.Key]
		}
	}
	edited, err := have.With(edits)
	// A revocation in a file that was up to date counts, even if the file now equals an old copy.
	revokes := f.editsCurrent(bySIGHUP, have, wanted) && widensAccess(wanted, have) && !widensAccess(have, wanted)
	oldCopy := h.replacedBy(wanted.version()) == byCommand && !revokes
	if err != nil || equal(edited, have) || oldCopy || !f.replace(bySIGHUP, have, edited) {
		f.agree(have.Key, h.files&^f.bit)
	}
}

// dropped follows the entries that the file has had and has no more, unless the file lacks their
// section or seems to be cut short. A login that a command has added stays. It keeps the file's
// bit, so that the replica still reports it after a restart.
func (f *following) dropped(k Kind) {
	var gone []*Entry
	for _, have := range f.entries[k] {
		if old, _ := f.before(have.Key); f.file.Data.Entry(have.Key) == nil &&
			(old != nil || f.history(have.Key).files&f.bit != 0) {
			gone = append(gone, have)
		}
	}
	left := len(f.file.Data.entries[k])
	cutShort := !f.file.Data.has[k] || len(gone) > 1 && left == 0 || len(gone) > max(10, left)
	for _, have := range gone {
		switch old, _ := f.before(have.Key); {
		case f.addedBy(have.Key) == byCommand:
			f.agree(have.Key, f.history(have.Key).files|f.bit)
		case cutShort:
		case old == nil:
			f.leave(have, nil)
		default:
			f.replace(bySIGHUP, have, nil)
		}
	}
}

// leave follows a file that has another entry than the state, or none, without a SIGHUP.
func (f *following) leave(have, wanted *Entry) {
	files := f.history(have.Key).files
	if !f.tips(files) || !f.replace(byStart, have, wanted) {
		f.agree(have.Key, files&^f.bit)
	}
}

// tips tells whether this file is among those that have agreed with the state, and the others are
// no majority.
func (f *following) tips(files uint64) bool {
	return files&f.bit != 0 && bits.OnesCount64(files&^f.bit) <= f.replicas/2
}

// agree notes whose files have an entry as it is.
func (f *following) agree(key Key, files uint64) {
	if h := f.history(key); h.files != files {
		f.changes = append(f.changes, Change{Key: key, history: &history{files, h.past}})
	}
}

// replace changes or removes an entry, as far as its history allows.
func (f *following) replace(by source, have, wanted *Entry) (done bool) {
	h := f.history(have.Key)
	whole := !f.forbids(by, h, have, wanted)
	if !whole {
		wanted = f.withNewPassword(h, have, wanted)
	}
	if equal(have, wanted) || wanted != nil && !f.possible(wanted) {
		return false
	}
	h = h.after(by, have, wanted)
	if by == byStart && whole {
		// With its bit, the file tries again if the leader dies after the history.
		h.files = f.bit
	}
	f.changes = append(f.changes, Change{Key: have.Key, From: have, To: wanted, history: &h,
		pastValues: f.pastValues[have.Key].after(by, have, wanted)})
	return true
}

// withNewPassword returns the login with the file's password, if the login has never had that
// password and the file means the same participant. Otherwise it returns the login as it is. The
// old password may have leaked, so it must end even if the rest of the edit is forbidden.
func (f *following) withNewPassword(h history, have, wanted *Entry) *Entry {
	if wanted.passwordNotIn(have) == "" || f.valueReplacedBy(wanted, PasswordKey) != 0 ||
		have.Settings["participant"] != wanted.Settings["participant"] || f.mayMeanRemoved(h, have, wanted) {
		return have
	}
	renewed, err := have.With(map[string]string{PasswordKey: wanted.Settings[PasswordKey]})
	if err != nil {
		return have
	}
	return renewed
}

// FollowSchedule returns the record that is due for the schedule in the files of a majority; nil:
// none is. After a command has set the schedule, the files must agree with it before their edits
// count again, and they never bring back a schedule that a command has replaced.
func FollowSchedule(m *book.Market, ofFiles book.Schedule) book.Record {
	name := Key{Kind: Schedule}.String()
	h := parseHistory(m.Note(name))
	agreed := len(h.past) == 0 || h.files != 0
	switch inForce, _, decided := m.Schedule(); {
	case decided && inForce == ofFiles && !agreed:
		h.files = 1
		return book.Note{Name: name, Text: h.note()}
	case decided && (inForce == ofFiles || !agreed || h.replacedBy(newEntry(config.DayOf(ofFiles)).version()) != 0):
		return nil
	}
	return ofFiles
}

// ScheduleIsCommanded reports whether a command has set the schedule, and the files have not agreed
// with it since. The history's note then begins with no bit of a file.
func ScheduleIsCommanded(m *book.Market) bool {
	return strings.HasPrefix(m.Note(Schedule.String()), "0 ")
}

// ScheduleChange describes the change from one schedule to another.
func ScheduleChange(from, to book.Schedule) Change {
	return Change{Key: Key{Kind: Schedule}, From: newEntry(config.DayOf(from)), To: newEntry(config.DayOf(to))}
}
