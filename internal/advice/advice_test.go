package advice

import (
	"strings"
	"testing"
)

// In each text, # is where the flags belong.
func TestCommandsGetTheFlagsOfTheirCluster(t *testing.T) {
	for _, text := range []string{
		"see exchange status# and exchange admin actions#",
		"run exchange admin resume# when it is done",
		"with exchange admin instrument\nlist#, and exchange admin phase# SYMBOL continuous",
		"create it (exchange found#). Use -c there",
		"exchange admin manages the exchange",
		"run exchange admin apply b.toml -c b.toml. Or exchange admin export#",
		"see exchange admin halt --help",
		"exchange serve --id 4",
		`run exchange admin participant change# 'it'\''s an exchange status -c x', and exchange status#`,
		"run exchange admin participant change# --without-cover -- -c",
	} {
		got := Target{Config: "-c a.toml"}.Complete(strings.ReplaceAll(text, "#", ""))
		if want := strings.ReplaceAll(text, "#", " -c a.toml"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestACommandGetsOnlyFlagsThatItHas(t *testing.T) {
	const text = "exchange status; exchange recover -c FILE --lost DIR; exchange doctor"
	for target, want := range map[Target]string{
		{Config: "-c a"}: "exchange status -c a; exchange recover -c a --lost DIR; exchange doctor -c a",
		{Dir: "--dir d"}: "exchange status --dir d; exchange recover --dir d --lost DIR; exchange doctor",
		{HTTP: "--http h", Login: "--operator ann"}: "exchange status --http h --operator ann; " +
			"exchange recover -c FILE --lost DIR; exchange doctor -c FILE",
	} {
		if got := target.Complete(text); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAnAddressIsSuggestedOnlyWithALogin(t *testing.T) {
	const text = "exchange status; exchange admin resume"
	want := "exchange status --http h; exchange admin resume -c FILE"
	if got := (Target{HTTP: "--http h"}).Complete(text); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
