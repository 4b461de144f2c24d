package peers

import (
	"slices"
	"testing"

	"exchange/internal/config"
)

// One replica without file_founds_only can change the market with its file.
func TestReplicasCompareFileFoundsOnly(t *testing.T) {
	with, without := config.Default(), config.Default()
	with.FoundsOnly = true
	s := monitorOf(&with, nil)
	for _, when := range []string{"at the start", "after a reload"} {
		s.compareSettings(2, monitorOf(&without, nil).shared())
		s.compareSettings(3, monitorOf(&with, nil).shared())
		s.compareSettings(4, without.SharedSettings()) // Release 1.2.0 sends only these.
		got := s.SettingsDiffer()
		if len(got) != 1 || !slices.Equal(got[2], []string{"file_founds_only"}) {
			t.Errorf("%s: got %v, want only replica 2 with file_founds_only", when, got)
		}
		s.Reloaded(with.SharedSettings())
	}
}
