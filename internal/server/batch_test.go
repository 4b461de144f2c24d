package server

import (
	"fmt"
	"testing"

	"exchange/book"
	"exchange/internal/config"
)

// largestBatch lets each firm send a burst of orders to a replica, and returns the most orders that
// share a log entry. The orders of an entry have the same time.
func largestBatch(t *testing.T, serve [3]string, gateway, firms, setting int) (largest int) {
	const burst = 600
	applied, atTime := 0, map[int64]int{}
	c := newVirtualCluster(t, serve, func(c *VirtualConfig) {
		cfg := c.Config
		cfg.Participants, cfg.FIXSessions, cfg.OUCHAccounts = nil, nil, nil
		for firm := range firms {
			name := fmt.Sprint("F", firm)
			cfg.Participants = append(cfg.Participants, name)
			cfg.FIXSessions = append(cfg.FIXSessions,
				config.FIXSession{Sender: name, Target: "EX", Username: "user", Participant: name})
		}
		usual := config.Default().Limits
		cfg.Limits.InboxCommands, cfg.Limits.LogBytes, cfg.Limits.BatchCommands = usual.InboxCommands, usual.LogBytes, setting
		c.Limits.Participants = 8
		wall, reads := c.Wall, int64(0)
		c.Wall = func() int64 {
			reads++
			return wall() + reads
		}
		c.Applied = func(command *book.Command, _ []book.Event) {
			if cfg.ID == 1 && command.Kind == book.Enter {
				applied++
				atTime[command.Time]++
				largest = max(largest, atTime[command.Time])
			}
		}
	})
	var clients []*fixPeer
	for firm := range firms {
		clients = append(clients, c.logOn(gateway, fmt.Sprint("F", firm), 1))
	}
	for _, client := range clients {
		for i := range burst {
			client.send("D", fmt.Sprintf("11=%d|55=ABC|54=1|38=1|40=2|44=1|59=3|60=%s", i, client.now()))
		}
	}
	c.await("all orders are applied", func() bool { return applied == firms*burst })
	return largest
}

func TestOnlySeveralFirmsMakeALargeBatchUnlessItsSizeIsSet(t *testing.T) {
	for _, way := range []struct {
		serve   [3]string
		gateway int
	}{{allServe, 1}, {allServe, 2}, {[3]string{"leader", "leader", "leader"}, 1}} {
		for _, c := range []struct{ firms, setting, want int }{
			{1, 0, 64}, {6, 0, 256}, {6, 64, 64}, {1, 128, 128},
		} {
			if got := largestBatch(t, way.serve, way.gateway, c.firms, c.setting); got != c.want {
				t.Errorf("%+v, %+v: the largest entry has %d orders", way, c, got)
			}
		}
	}
}
