package doctor

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"exchange/internal/config"
	"exchange/rdmaio"
)

// A replica of three with the default log pins 32 MiB, and 38 MiB with read-only keys.
func TestLockedMemoryForVerbs(t *testing.T) {
	const user, root = "0000000000000000", "000001ffffffffff"
	for _, c := range []struct {
		provider, capabilities string
		limit                  uint64
		want                   string
	}{
		{"verbs", user, 8 << 20, Problem},
		{"verbs", user, 38 << 20, Problem},
		{"verbs", user, 64 << 20, OK},
		{"verbs", root, 8 << 20, OK},
		{"tcp", user, 64 << 10, OK},
	} {
		dir := t.TempDir()
		if err := os.MkdirAll(filepath.Join(dir, "proc/self"), 0o700); err != nil {
			t.Fatal(err)
		}
		status := "Name:\texchange\nCapEff:\t" + c.capabilities + "\nCapBnd:\t" + root + "\n"
		file := filepath.Join(dir, "proc/self/status")
		if err := os.WriteFile(file, []byte(status), 0o600); err != nil {
			t.Fatal(err)
		}
		cfg := config.Default()
		cfg.Provider, cfg.Members = c.provider, make([]config.Member, 3)
		check := hostFiles(dir).lockedMemoryWithin(c.limit, &cfg)
		if stateOf(t, []Check{check}, "locked memory") != c.want {
			t.Errorf("%+v: %+v", c, check)
		}
	}
}

type cardWith struct {
	rdmaio.Card
	problem error
}

func (cardWith) Device() string        { return "card0" }
func (cardWith) Fencing() string       { return "keys" }
func (c cardWith) FlagsProblem() error { return c.problem }

func TestResultOfTheCardsTest(t *testing.T) {
	for want, check := range map[string]Check{
		"ok card0 refused a revoked WRITE":        openCard(cardWith{}),
		"warning card0: it wrote update":          openCard(cardWith{problem: errors.New("it wrote")}),
		"problem network is down a replica waits": unopenedCard(syscall.ENETDOWN),
		"problem no fence correct that":           unopenedCard(errors.New("no fence")),
	} {
		got := fmt.Sprintf("%s %s %s", check.State, check.Found, check.Advice)
		if !strings.HasPrefix(got, want) {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
