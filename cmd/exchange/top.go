package main

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"
	"time"

	"exchange/internal/admin"
	"exchange/internal/cli/helptext"
	"exchange/internal/cli/textfile"
	"exchange/internal/client/watch"
	"exchange/internal/cluster"
	"exchange/internal/config"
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
		Example: "  exchange top\n  exchange top XYZ1 --dir /tmp/my-demo\n  exchange top ABC -c replica-1.toml\n" +
			"  exchange top --http https://10.0.0.1:9191 --operator ann --tls-authority venue/authority.pem",
		RunE: func(c *cobra.Command, args []string) error {
			api := remote.NewClient()
			addresses, err := t.replicas(api)
			if err != nil {
				return err
			}
			if !drawsOn(c.OutOrStdout()) {
				return printSurvey(c.OutOrStdout(), t.is, api.Look(addresses, false), false)
			}
			web := remote.NewClient()
			var f *cluster.File
			if t.http != "" {
				f, addresses, err = t.members(api, web, addresses)
			} else {
				_, f, err = describedBy(web, t.config, t.dir, nil)
			}
			if err != nil {
				return err
			}
			// Without snapshots, the book is built from the day's first message.
			if err := o.Choose(f); err != nil && !errors.Is(err, watch.ErrNoSnapshots) {
				return err
			}
			symbol, err := chosenSymbol(api, addresses, f, args)
			if err != nil {
				return err
			}
			if symbol, err = feedSymbol(web, f, symbol); err != nil {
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

// members asks the replica of --http for all members. It returns their ports for clients, and the
// addresses of the same kind as --http. It sets up web for their web ports.
func (t *target) members(api, web *remote.Client, asked map[int]string) (*cluster.File, map[int]string, error) {
	list, err := api.ListMembers(asked)
	if err != nil {
		return nil, nil, failed(err)
	}
	secure, err := t.secure.Config()
	if err != nil {
		return nil, nil, err
	}
	secure = cmp.Or(secure, &tls.Config{MinVersion: tls.VersionTLS12})
	web.LogIn("", "", secure)
	cfg := &config.Config{Members: config.MembersOf(list.List().Members)}
	var here *config.Member
	for i, m := range cfg.Members {
		if asked[m.ID] != "" && isLoopback(t.http) {
			here = &cfg.Members[i]
		}
	}
	f := cluster.SeenFrom(cfg, here, func() (*tls.Config, error) { return secure, nil })
	addresses := map[int]string{}
	for _, r := range f.Replicas {
		switch {
		case strings.HasPrefix(t.http, "https://") && r.Admin != "":
			addresses[r.ID] = "https://" + r.Admin
		case r.HTTP != "" && !strings.HasPrefix(r.HTTP, "https://"):
			addresses[r.ID] = r.HTTP
		default:
			return nil, nil, fmt.Errorf("--http %s: this host cannot reach that port of member %d; "+
				"use -c, or https:// and the port admin", t.http, r.ID)
		}
	}
	return f, addresses, nil
}

func isLoopback(address string) bool {
	host, _, _ := net.SplitHostPort(strings.TrimPrefix(address, "https://"))
	return host == "localhost" || net.ParseIP(host).IsLoopback()
}

// chosenSymbol returns the instrument of the argument, or else the cluster's first one.
func chosenSymbol(api *remote.Client, addresses map[int]string, f *cluster.File, args []string) (string, error) {
	if known := slices.Concat(args, f.Symbols()); len(known) > 0 {
		return known[0], nil
	}
	answer, err := api.Perform(addresses, admin.At("/v1/instrument/list"), url.Values{})
	if err != nil {
		return "", failed(fmt.Errorf("list the instruments: %w; name one", err))
	}
	rows := answer.(*admin.List).Rows
	if len(rows) == 0 {
		return "", errors.New("the cluster has no instruments")
	}
	return fmt.Sprint(rows[0]["symbol"]), nil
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
