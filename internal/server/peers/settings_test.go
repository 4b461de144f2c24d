package peers

import (
	"slices"
	"testing"

	"exchange/internal/config"
)

func TestOnlyDurabilityIsComparedBetweenFiles(t *testing.T) {
	own, other := config.Default(), config.Default()
	s := monitorOf(&own, nil)
	other.Durability = "memory"
	s.compareSettings(2, other.SharedSettings())
	if got := s.SettingsDiffer()[2]; !slices.Equal(got, []string{"durability"}) {
		t.Errorf("with another durability, the differences are %v", got)
	}
	other.Durability = own.Durability
	theirs := other.SharedSettings()
	theirs["day"] = "another schedule"
	s.compareSettings(2, theirs)
	if got := s.SettingsDiffer(); len(got) > 0 {
		t.Errorf("with the same durability, the differences are %v", got)
	}
}
