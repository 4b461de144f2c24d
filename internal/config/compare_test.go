package config

import (
	"maps"
	"testing"

	"exchange/consensus/replica"
)

// A replica of release 2.0.0 sends these values, and compares them with ours during an upgrade.
func TestSharedSettingsStayTheSame(t *testing.T) {
	for durability, code := range map[string]string{
		replica.DurabilityNone:    "44444c4f30f8a511",
		replica.DurabilityMemory:  "810392ff0198eca9",
		replica.DurabilityOneDisk: "83ed238c21f7f005",
		replica.DurabilityDisk:    "1ebdbabb413f4e72",
	} {
		c := Default()
		c.Durability = durability
		want := map[string]string{"day": "fa5a95044077f212", "durability": code}
		if got := c.SharedSettings(); !maps.Equal(got, want) {
			t.Errorf("%s: %v, want %v", durability, got, want)
		}
	}
}
