package peers

// compareSettings stores whether another replica's durability differs from this one's, and logs a
// warning when it begins to differ. The other settings that must agree are in the replicated state.
func (s *Monitor) compareSettings(id int, theirs map[string]string) {
	var differ []string
	if code, sent := theirs["durability"]; sent && code != s.shared()["durability"] {
		differ = []string{"durability"}
	}
	s.mu.Lock()
	fresh := len(differ) > len(s.otherSettings[id])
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
