//go:build long

package endtoend

import (
	"fmt"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"exchange/internal/admin"
	"exchange/internal/cluster"
	"exchange/internal/testnet"
)

func classOf(teams, dollars int) string {
	return fmt.Sprintf("%s[[firms]]\nname = 'TEAM'\ncount = %d\nfunds = { USD = %d }\n", classHead, teams, dollars)
}

// killDuring starts the demo with a file, and kills it when the answer of a route shows that the
// edit has begun. The tests must pass wherever the edit stops.
func (c *course) killDuring(text, route string, hasBegun func(admin.Answer) bool) {
	c.Helper()
	c.launch(text)
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(time.Millisecond) {
		f, err := cluster.ReadRunning(c.dir)
		var answer admin.Answer
		if err == nil {
			answer, err = demoClient(f, c.dir).Perform(map[int]string{1: f.Replicas[0].HTTP}, admin.At(route), url.Values{})
		}
		if err == nil && hasBegun(answer) {
			break
		}
		if time.Now().After(deadline) {
			c.Fatalf("the edit has not begun: %v", err)
		}
	}
	_ = c.process.Kill() // the demo runs until it is stopped
	c.stop()
}

// allHave checks through each team's handout that the team reaches an amount.
func (c *course) allHave(teams int, dollars string) {
	c.Helper()
	for number := 1; number <= teams; number++ {
		team := fmt.Sprintf("TEAM%02d", number)
		h := c.handout(team)
		if h.fixPassword == "" || h.ouchPassword == "" {
			c.Fatalf("%s lacks a login:\n%s", team, h.text)
		}
		if have := c.dollars(h.key); have != dollars {
			c.Fatalf("%s has %q USD, and should have %s", team, have, dollars)
		}
	}
}

func TestAKillDuringAChangeOfFundsLosesNoMoney(t *testing.T) {
	const teams = 40
	withdrawn := func(a admin.Answer) bool {
		return slices.ContainsFunc(a.(*admin.Balances).Balances, func(b admin.Balance) bool { return b.Balance == "400" })
	}
	c := newCourse(t)
	c.begin(classOf(teams, 1000))
	for _, next := range []int{1000, 1100, 400} {
		c.killDuring(classOf(teams, 400), "/v1/balances", withdrawn)
		c.begin(classOf(teams, next))
		c.allHave(teams, fmt.Sprint(next))
	}
}

func TestTeamsComeBackAfterAKillDuringTheirRemoval(t *testing.T) {
	const teams = 40
	removed := func(a admin.Answer) bool { return strings.Count(a.(*admin.Export).File, "sender =") < teams }
	c := newCourse(t)
	c.begin(classOf(teams, 1000))
	c.admin("key remove " + c.handout("TEAM40").key.Key)
	for range 3 {
		c.killDuring(classOf(10, 1000), "/v1/export", removed)
		c.begin(classOf(teams, 1000))
		c.allHave(teams-1, "1000")
		c.lists("key list", "!TEAM40")
	}
	c.killDuring(classOf(10, 1000), "/v1/export", removed)
	c.begin(classOf(10, 1000))
	c.lists("export", "TEAM10", "!TEAM(11|40)")
	c.begin(classOf(teams, 1000))
	c.allHave(teams-1, "1000")
}

func TestAResetSaysThatItLeavesOutAnEdit(t *testing.T) {
	const notice = "was edited, but a reset uses the file as it was"
	c := newCourse(t)
	c.begin(classOf(2, 1000))
	c.reset()
	writeFiles(t, filepath.Dir(c.path), map[string]string{filepath.Base(c.path): classOf(2, 5)})
	c.reset()
	testnet.Until(t, func() bool { return strings.Contains(c.said.String(), notice) }, "the notice")
	if count := strings.Count(c.said.String(), notice); count != 1 {
		t.Errorf("the notice came %d times", count)
	}
}
