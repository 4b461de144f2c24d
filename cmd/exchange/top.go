package main

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"exchange/internal/cli/helptext"
	"exchange/internal/cli/textfile"
	"exchange/internal/client/watch"
	"exchange/internal/cluster"
	"exchange/internal/membership"
	"exchange/internal/remote"

	"github.com/spf13/cobra"
)

// surveyEvery is how often the replicas are asked.
const surveyEvery = time.Second

func topCommand() *cobra.Command {
	var t target
	o := watchOptions{Source: watch.Source{FromSnapshot: true}}
	c := &cobra.Command{
		Use: "top [SYMBOL]", Short: "Show replicas, price levels and trades, live", Args: cobra.MaximumNArgs(1),
		Long: `Shows the replicas above one instrument's price levels and trades, until Ctrl-C. It continues when
replicas fail. In a pipe it prints the replicas once, as status does.

  LAG        log entries that the replica has not executed yet
  ORDERS/S   orders accepted in the last second; TRADES/S: trades
  CLIENTS    connected sessions`,
		Example: "  exchange top\n  exchange top XYZ1 --dir /tmp/my-demo\n  exchange top ABC -c replica-1.toml",
		RunE: func(c *cobra.Command, args []string) error {
			api := remote.NewClient()
			addresses, err := t.replicas(api)
			if err != nil {
				return err
			}
			if !drawsOn(c.OutOrStdout()) {
				return printSurvey(c.OutOrStdout(), t.is, api.Look(addresses, false), false)
			}
			if t.http != "" {
				return errors.New("--http names one replica; use --dir or --config, which have all of them")
			}
			o.dir, o.config = t.dir, t.config
			symbol := ""
			if len(args) > 0 {
				symbol = args[0]
			} else if _, f, err := describedBy(api, o.config, o.dir); err != nil {
				return err
			} else if len(f.Instruments) == 0 {
				return errors.New("the cluster has no instruments")
			} else {
				symbol = f.Instruments[0].Symbol
			}
			if symbol, err = o.complete(api, symbol); err != nil {
				return err
			}
			s := newScreen(c.OutOrStdout(), symbol, 10)
			go survey(s, api, addresses)
			return o.show(s)
		},
	}
	t.flags(c)
	return c
}

// survey asks the replicas until the program ends, and puts what they say above the ladder.
func survey(w *screen, api *remote.Client, addresses map[int]string) {
	var before cluster.Survey
	var asked time.Time
	for tick := time.Tick(surveyEvery); ; <-tick {
		s, now := api.Look(addresses, false), time.Now()
		lines := replicaLines(before, s, now.Sub(asked), colours(w.out))
		w.Lock()
		w.above = lines
		w.Unlock()
		before, asked, addresses = s, now, s.Follow(addresses)
	}
}

// painted is a line and its colour, nil for none.
type painted struct {
	text   string
	colour func(string) string
}

// replicaLines is a table of the replicas, and what is wrong with the cluster. Rates are those
// since the survey before.
func replicaLines(before, s cluster.Survey, between time.Duration, p paint) []painted {
	lines := []painted{{fmt.Sprintf("%-9s%-12s%6s%10s%10s%9s%9s", "REPLICA", "ROLE", "LAG", "ORDERS/S", "TRADES/S", "CLIENTS", "PID"), p.bold}}
	for _, r := range s.Replicas {
		now, then := r.Status, before.Status(r.ID)
		if now == nil {
			lines = append(lines, painted{fmt.Sprintf("%-9d%s", r.ID, absent(&r)), p.red})
			continue
		}
		orders, trades := "-", "-"
		if then != nil && now.Incarnation == then.Incarnation {
			orders = fmt.Sprintf("%.0f", float64(now.Orders-then.Orders)/between.Seconds())
			trades = fmt.Sprintf("%.0f", float64(now.Trades-then.Trades)/between.Seconds())
		}
		role := membership.RoleText(now.Role, r.NonVoter)
		line := painted{text: fmt.Sprintf("%-9d%-12s%6d%10s%10s%9d%9d", now.ID, role, top(s)-now.AppliedIndex, orders, trades, now.Connected, now.PID)}
		if now.ID == s.Leader {
			line.colour = p.green
		}
		lines = append(lines, line)
	}
	why, _ := s.NoQuorum()
	if why == "" {
		why = s.CouldNotAsk()
	}
	switch {
	case s.Diverged() || s.FeedAlarm():
		lines = append(lines, painted{"ALARM: the replicas differ; see `exchange status`", p.red})
	case s.Leader == 0 && why != "":
		for line := range strings.SplitSeq(helptext.Wrap(textfile.Printable(why), 78), "\n") {
			lines = append(lines, painted{line, p.red})
		}
	case s.Leader == 0:
		lines = append(lines, painted{"no leader: an election is in progress", p.yellow})
	case s.HashRefused != "":
		text := fmt.Sprintf("replica %d leads; could not compare the states: see `exchange status`", s.Leader)
		lines = append(lines, painted{text, p.yellow})
	default:
		lines = append(lines, painted{fmt.Sprintf("replica %d leads; the states of %d replicas are equal", s.Leader, len(s.Hashes)), p.dim})
	}
	return append(lines, painted{})
}
