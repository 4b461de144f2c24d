package peers

import "slices"

// stateSettings lists the settings that are part of the replicated state from cluster version 12
// on. Each replica then compares them with that state, and not with the other replicas'
// configuration files.
var stateSettings = []string{"instruments", "participants", "fix_sessions", "ouch_accounts", "day"}

// compareSettings stores the settings in which another replica differs from this one, and logs a
// warning when there are new differences. A replica that sends no settings runs an older program,
// and is skipped.
func (s *Monitor) compareSettings(id int, theirs map[string]string) {
	if len(theirs) == 0 {
		return
	}
	var differ []string
	ours, managed := s.shared(), s.managed()
	for name, hash := range theirs {
		if own, known := ours[name]; known && own != hash && !(managed && slices.Contains(stateSettings, name)) {
			differ = append(differ, name)
		}
	}
	slices.Sort(differ)
	s.mu.Lock()
	fresh := len(differ) > 0 && !slices.Equal(differ, s.otherSettings[id])
	s.otherSettings[id] = differ
	s.mu.Unlock()
	if fresh {
		s.log.Warn().Int("other", id).Strs("settings", differ).
			Msg("another replica has other settings; give all the same file, except for id")
	}
}

// shared returns the hashes of this replica's settings, which other replicas compare with their
// own.
func (s *Monitor) shared() map[string]string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.settings // no copy is needed: the map is replaced, but never changed
}

// Reloaded stores the hashes of this replica's settings at its start, and after a reload.
func (s *Monitor) Reloaded(settings map[string]string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.settings = settings
}

// SettingsDiffer returns the settings in which other replicas differ from this one, by replica id.
func (s *Monitor) SettingsDiffer() map[int][]string {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := map[int][]string{}
	for id, differ := range s.otherSettings {
		if len(differ) > 0 {
			all[id] = differ
		}
	}
	return all
}
