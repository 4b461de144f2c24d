//go:build long

package endtoend

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"exchange/book"
	"exchange/internal/config"
)

// clocked are replicas whose hosts have clocks that the test sets. A replica on the program's own
// leash follows any jump, so a shell ends these when its input closes.
type clocked struct {
	*durable
	dir   string
	stops map[int]func()
}

// onCredit lets the firms of the FIX session and the OUCH account trade beside firms with funds.
func onCredit(c *config.Config) {
	c.ParticipantLimits = map[string]config.ParticipantLimits{"P1": {WithoutCover: true}, "P2": {WithoutCover: true}}
}

func newClocked(t *testing.T) *clocked {
	c := &clocked{durable: newDurable(t).withOUCH(onCredit), dir: t.TempDir(), stops: map[int]func(){}}
	t.Cleanup(c.stop)
	return c
}

func (c *clocked) clockFile(id int) string { return filepath.Join(c.dir, fmt.Sprint("clock-", id)) }

func (c *clocked) setClocks(ahead time.Duration, ids ...int) {
	for _, id := range ids {
		c.must(os.WriteFile(c.clockFile(id)+".new", []byte("clock "+ahead.String()), 0o600))
		c.must(os.Rename(c.clockFile(id)+".new", c.clockFile(id)))
	}
}

func (c *clocked) boot(ids ...int) {
	for _, id := range ids {
		shell := exec.Command("sh", "-c", `"$@" & read -r _; kill $!; wait`, "sh",
			program, "serve", "-c", c.file[id], "--drill-clock", c.clockFile(id))
		leash, err := shell.StdinPipe()
		c.must(err)
		c.must(shell.Start())
		c.stops[id] = func() {
			leash.Close()
			_ = shell.Wait()
		}
	}
	if !c.begun.Load() {
		succeeds(c.t, "", "found", "-c", c.file[1])
	}
	c.leader(0)
}

func (c *clocked) stop() {
	for _, stop := range c.stops {
		stop()
	}
	clear(c.stops)
}

// expectAhead checks how far the market's time is ahead of the true time, to an hour.
func (c *clocked) expectAhead(want time.Duration) {
	c.t.Helper()
	v := anyCluster.Look(c.addresses, false)
	if got := time.Until(time.Unix(0, v.Status(v.Leader).Time)); (got - want).Abs() > time.Hour {
		c.t.Fatalf("the market's time is %v ahead, want %v", got, want)
	}
}

func (c *clocked) awaitStatus(text string) {
	c.t.Helper()
	c.until("status says "+text, func() bool {
		out, _, _ := run(c.t, "", "status", "-c", c.file[1])
		return strings.Contains(strings.Join(strings.Fields(out), " "), text)
	})
}

func (c *clocked) trade(price string) {
	c.t.Helper()
	c.until("all serve", func() bool {
		v := anyCluster.Look(c.addresses, false)
		return v.Leader != 0 && v.AllServe()
	})
	script := fmt.Sprintf("sell ABC 1@%s\nbuy ABC 1@%[1]s\nbuy ABC 1@1.00\n", price)
	saysInOrder(c.t, succeeds(c.t, script, "client", "--ouch", "demo", "-c", c.file[1]), "filled 1@"+price)
}

const yearAhead = 365 * 24 * time.Hour

func TestWrongClocksDoNotMoveTheMarket(t *testing.T) {
	t.Parallel()
	c := newClocked(t)
	c.setClocks(yearAhead, 1)
	c.boot(1, 2, 3)
	c.trade("10.00")
	c.expectAhead(0)

	c.stop()
	c.boot(1, 2) // one clock against one
	c.trade("10.01")
	c.expectAhead(0)

	c.stop()
	c.setClocks(yearAhead, 2, 3)
	c.boot(1, 2, 3)
	c.says(1, "status", "365 days behind the clocks, so the market stays closed", "admin set-time")
	c.expectAhead(0)
	c.setClocks(0, 1, 2, 3)
	c.until("the market opens", func() bool {
		_, _, status := run(t, "", "status", "-c", c.file[1])
		return status == 0
	})
	c.trade("10.02")

	// An offset of exactly 48 hours can be measured as slightly less, and is then printed in hours.
	c.setClocks(50*time.Hour, 1, 2, 3)
	c.awaitStatus("2 days behind the clocks")
	c.trade("10.03")
	c.expectAhead(0)
	if out, _, _ := run(t, "", "doctor", "-c", c.file[1]); !strings.Contains(out, "2 days behind") {
		t.Errorf("doctor says:\n%s", out)
	}
	if offset, _ := figure(c.scrape(c.leader(0)), "exchange_market_time_offset_seconds"); offset > -49*3600 {
		t.Errorf("the metric says %v s", offset)
	}
	c.says(0, "admin set-time", "the market's time is")
	c.expectAhead(50 * time.Hour)

	c.stop()
	c.setClocks(yearAhead, 1, 2, 3)
	c.boot(1, 2, 3)
	c.says(0, "admin set-time")
	c.expectAhead(yearAhead)
	c.trade("10.04")
}

func TestADoubtedTimeKeepsTheMarketClosed(t *testing.T) {
	t.Parallel()
	const outage = 50 * time.Hour
	c := newClocked(t)
	c.boot(1, 2, 3)
	c.until("the cluster version has risen", func() bool { return c.status().ClusterVersion >= book.TurnsVersion })
	c.says(0, "admin schedule change --time-zone UTC --begins-at "+time.Now().UTC().Add(12*time.Hour).Format("15:04"))
	c.trade("10.00")
	c.stop()
	c.setClocks(outage, 1, 3)
	c.boot(1, 2) // The second clock has stood still.
	c.says(1, "status", "orders may have expired, so the market stays closed", "Start all voters")
	if v := anyCluster.Look(c.addresses, false); v.Status(1).Serving || v.Status(2).Serving || v.Status(v.Leader).Resting != 1 {
		t.Errorf("the market is open, or has ended the order: %+v", v.Status(v.Leader))
	}
	c.boot(3)
	c.until("the day order has ended", func() bool {
		v := anyCluster.Look(c.addresses, false)
		return v.Leader != 0 && v.Status(v.Leader).Resting == 0
	})
	c.trade("10.01")
	c.expectAhead(outage)
}

func TestTheMarketReturnsFromAWrongTime(t *testing.T) {
	t.Parallel()
	const holiday = 30 * 24 * time.Hour
	c := newClocked(t)
	c.boot(1, 2, 3)
	c.trade("10.00")
	c.says(0, "admin deposit P3 USD 7 --id wire-1")
	c.stop()
	c.setClocks(holiday, 1, 2, 3)
	c.boot(1, 2, 3)
	c.trade("10.01")
	c.expectAhead(holiday)

	c.setClocks(0, 1, 2, 3)
	c.awaitStatus("30 days ahead of the clocks")
	c.says(0, "admin set-time")
	c.expectAhead(0)
	c.says(0, "admin switchover")
	c.trade("10.02")
	c.expectAhead(0)
	c.enter("fix") // its SendingTime is checked on both sides
	tomorrow := time.Now().Add(24 * time.Hour).UTC().Format(time.RFC3339)
	for range 2 {
		c.says(0, "admin balances P3", "USD 7")
		c.says(0, "admin actions", "set-time")
		if s := c.status(); s.Resting != 4 || s.Trades != 3 {
			t.Errorf("%d orders rest after %d trades, want 4 after 3", s.Resting, s.Trades)
		}
		trades := succeeds(t, "", "trades", "--to", tomorrow, "--allow-early-end", "--format", "csv", "--full-speed",
			"-c", c.file[1])
		if !strings.Contains(trades, "10.00") || strings.Contains(trades, "10.01") || !strings.Contains(trades, "10.02") {
			t.Errorf("the trades until tomorrow are:\n%s", trades)
		}
		c.until("the ticker has today's date", func() bool {
			_, body := c.ask(1, "/products/ABC-USD/ticker")
			var ticker struct{ Time time.Time }
			return json.Unmarshal([]byte(body), &ticker) == nil && time.Since(ticker.Time).Abs() < time.Hour
		})
		c.stop()
		c.boot(1, 2, 3)
		c.expectAhead(0)
	}
}
