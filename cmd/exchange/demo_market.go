package main

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"exchange/internal/admin"
	"exchange/internal/cli"
	"exchange/internal/cluster"
	"exchange/internal/demo"
	"exchange/internal/demo/market"

	"github.com/spf13/cobra"
)

const marketHelp = `--market runs your own market in place of the sample one. Its file has what exchange admin export prints, and these tables:

  [demo]              seed (fixes keys, passwords, prices), ranking (a currency)
  [[firms]]           name, count, password, funds, and a participant's limits
  [[flows]]           symbol, speed; file, recorded, from, loop
  [[traders]]         symbols, count
  [[counterparties]]  symbol
  [[actions]]         at; admin, or leader ('kill', or 'stall' with for)

With --listen other hosts can trade, over TLS with a certificate that the demo makes. Only this host can kill, reset and administer.`

// loadMarket reads a market file, and checks its admin commands as far as that needs no cluster.
func loadMarket(name string) (*market.File, error) {
	m, err := market.Load(name)
	if err != nil {
		return nil, err
	}
	for i := range m.Actions {
		a := &m.Actions[i]
		if err := readAdminLine(a); err != nil {
			return nil, fmt.Errorf("market %s: [[actions]] number %d: admin %q: %w", name, i+1, a.Admin, err)
		}
	}
	return m, nil
}

// readAdminLine checks an action's command, and gives the action its operation and its request.
func readAdminLine(a *market.Action) error {
	if len(a.Words) == 0 {
		return nil
	}
	c, rest, err := adminCommand().Find(a.Words)
	if err != nil || c.HasSubCommands() {
		return errors.New("there is no such command; write what follows `exchange admin`, like 'halt ABC'")
	}
	if err := c.ParseFlags(rest); err != nil {
		return fmt.Errorf("%w; see `exchange %s --help`", err, c.CommandPath())
	}
	a.Operation = strings.TrimPrefix(c.CommandPath(), "admin ")
	if err := completeAction(a, c); err != nil {
		return err
	}
	if f := c.Flags(); f.Changed("dir") || f.Changed("config") || f.Changed("http") {
		return errors.New("an action is for this demo; leave out --dir, --config and --http")
	}
	if err := cmp.Or(c.ValidateArgs(c.Flags().Args()), c.ValidateFlagGroups()); err != nil {
		return fmt.Errorf("%w; see `exchange %s --help`", err, c.CommandPath())
	}
	o := admin.At("/v1/" + strings.ReplaceAll(a.Operation, " ", "/"))
	a.Request = typedParameters(o, c)
	if o.Prepare == nil {
		return nil
	}
	return o.Prepare(maps.Clone(a.Request))
}

// completeAction adds the flags that protect an operator from a repetition or a slip. The demo runs
// an action once in each round, and nobody is there to answer a question.
func completeAction(a *market.Action, c *cobra.Command) error {
	var flags [][2]string
	if slices.Contains([]string{"deposit", "withdraw", "transfer", "new-day"}, a.Operation) {
		flags = append(flags, [2]string{"id", "action-" + rand.Text()[:12]})
	}
	if slices.Contains([]string{"transfer", "end-day", "trade correct"}, a.Operation) {
		flags = append(flags, [2]string{"yes", "true"})
	}
	for _, flag := range flags {
		name, value := flag[0], flag[1]
		if c.Flags().Changed(name) {
			continue
		}
		a.Words = slices.Insert(a.Words, 0, "--"+name+"="+value)
		if err := c.Flags().Set(name, value); err != nil {
			return err
		}
	}
	return nil
}

// typedParameters returns a command's arguments and flags by the keys of its operation. Unlike
// requestOf it reads no file and no password.
func typedParameters(o *admin.Operation, c *cobra.Command) url.Values {
	request, args := url.Values{}, c.Flags().Args()
	for _, p := range o.Parameters {
		switch f := c.Flags().Lookup(p.Flag); {
		case p.Key == admin.PasswordKey:
		case p.Flag == "" && len(args) > 0:
			request[p.Key], args = args[:1], args[1:]
		case f != nil && f.Changed:
			request.Set(p.Key, f.Value.String())
		}
	}
	return request
}

func demoWaitCommand() *cobra.Command {
	return demoControl(&cobra.Command{
		Use: "wait", Short: "Wait until a demo's market is ready",
		Long: `Ends when the market takes orders, its firms have their keys and funds, and its flows have built the opening book.
The demo need not have started yet. If it fails or ends, the command ends with status 1.
GET /demo/ready at the demo's page does the same.`,
		Example: "  exchange demo wait --dir /tmp/my-demo\n  exchange demo wait --json --timeout 10s",
	}, "the market is ready", demo.Wait)
}

func demoResetCommand() *cobra.Command {
	return demoControl(&cobra.Command{
		Use: "reset", Short: "Reset a demo's market to its initial state",
		Long: `Removes all orders, trades and changes, and ends when the market is ready again: at the same ports, with the same keys,
passwords and ids. Connections are closed, sequence numbers begin at 1, and the feed has a new session.
POST /demo/reset at the demo's page does the same.`,
		Example: "  exchange demo reset\n  exchange demo reset --dir /tmp/my-demo --json",
	}, "the market was reset, and is ready", func(ctx context.Context, dir string) (*cluster.File, error) {
		found, _, err := findCluster(dir)
		if err != nil {
			return nil, err
		}
		return demo.Reset(ctx, found)
	})
}

// demoControl completes a command that ends when a demo is ready.
func demoControl(c *cobra.Command, done string, ask func(context.Context, string) (*cluster.File, error)) *cobra.Command {
	var dir string
	var timeout time.Duration
	var asJSON bool
	c.Args = cobra.NoArgs
	c.RunE = func(c *cobra.Command, _ []string) error {
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		defer cancel()
		f, err := ask(ctx, dir)
		switch {
		case err != nil && ctx.Err() != nil:
			return failed(fmt.Errorf("the market was not ready within %v: %w", timeout, err))
		case err != nil:
			return failed(err)
		case asJSON:
			return printJSON(c.OutOrStdout(), cli.WithSchema("exchange.demo/v1", f))
		}
		_, err = fmt.Fprintln(c.OutOrStdout(), done)
		return err
	}
	c.Flags().StringVar(&dir, "dir", "", "directory of the demo (default: the one that is running)")
	c.Flags().DurationVar(&timeout, "timeout", time.Minute, "how long to wait")
	c.Flags().BoolVar(&asJSON, "json", false, "print the addresses, passwords and keys, as in "+cluster.FileName)
	return c
}

func demoSampleCommand() *cobra.Command {
	return &cobra.Command{
		Use: "sample NAME", Short: "Print a sample market file: " + strings.Join(market.Samples, ", "),
		Example: "  exchange demo sample class > class.toml", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			text, err := market.Sample(args[0])
			if err == nil {
				_, err = c.OutOrStdout().Write(text)
			}
			return err
		},
	}
}
