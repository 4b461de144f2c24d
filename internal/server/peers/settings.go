package peers

import "slices"

// stateSettings are the settings that the rules for reference data make state. Each file is then
// compared with the state, and not with the other files.
var stateSettings = []string{"instruments", "participants", "fix_sessions", "ouch_accounts", "day"}

// compareSettings notes in which settings another replica differs, and says so when that changes.
// One that says nothing has an older program.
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

// shared are the hashes that other replicas compare with theirs.
func (s *Monitor) shared() map[string]string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.settings // never changed, only replaced
}

// Reloaded notes that settings were changed while the replica runs.
func (s *Monitor) Reloaded(settings map[string]string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.settings = settings
}

// SettingsDiffer returns the settings in which other replicas differ from this one, by replica.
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
