package reference

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"exchange/book"
)

// A file that lacks what a command has added is merely older than that command, unless the file
// once had it. Then somebody has deleted it, and must learn that it stays. That matters most after
// an upgrade, because all calendars, instruments and participants from release 1.1.0 or older count
// as added by a command (State.addedBy).

// sighting says what the replicas' files have had of such an entry. The book keeps it as a note
// until the entry is removed.
type sighting struct {
	// files has a bit for each replica whose file has had the entry.
	files uint64
	// settings has the keys of the settings that were set in any of those files.
	settings []string
}

func sightingNote(key Key) string { return "had " + key.String() }

func (s *State) readSightings(keys []Key) error {
	notes, err := s.readNotes(keys, sightingNote)
	for i, note := range notes {
		if words := strings.Fields(note); len(words) > 0 {
			files, _ := strconv.ParseUint(words[0], 16, 64)
			s.sightings[keys[i]] = sighting{files, words[1:]}
		}
	}
	return err
}

// NewSightings returns the notes that are due for a replica's file. None are due while the leader
// may run a release that would not write them.
func (s *State) NewSightings(file File) (notes []book.Record, err error) {
	if s.Behaviour < book.MakersBehaviour {
		return nil, nil
	}
	var keys []Key
	for _, e := range slices.Concat(s.entries[Calendar], s.entries[Instrument], s.entries[Participant]) {
		if file.Data.Entry(e.Key) != nil {
			keys = append(keys, e.Key)
		}
	}
	if err := s.ReadHistories(keys...); err != nil {
		return nil, err
	}
	keys = slices.DeleteFunc(keys, func(key Key) bool { return s.addedBy(key) != byCommand })
	if err := s.readSightings(keys); err != nil {
		return nil, err
	}
	for _, key := range keys {
		old := s.sightings[key]
		next := sighting{files: old.files | 1<<file.Replica}
		for _, setting := range key.Kind.Settings() {
			if file.Data.Entry(key).Settings[setting.Key] != "" || slices.Contains(old.settings, setting.Key) {
				next.settings = append(next.settings, setting.Key)
			}
		}
		if next.files != old.files || !slices.Equal(next.settings, old.settings) {
			text := fmt.Sprintf("%x %s", next.files, strings.Join(next.settings, " "))
			notes = append(notes, book.Note{Name: sightingNote(key), Text: text})
		}
	}
	return notes, nil
}

// lacksSighted reports whether a difference is an entry or a setting that the file once had.
func (s *State) lacksSighted(file File, c *Change) bool {
	seen := s.sightings[c.Key]
	deleted := func(setting SettingChange) bool {
		return setting.To == "" && slices.Contains(seen.settings, setting.Key) &&
			s.pastValues[c.Key].replacedBy(setting.Key, "") == 0
	}
	return seen.files&(1<<file.Replica) != 0 && (c.To == nil || slices.ContainsFunc(c.Settings(), deleted))
}
