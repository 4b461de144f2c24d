// Command exchange is the whole exchange in one program: a cluster on this host for trying it out,
// one replica of a real cluster, and what talks to either. `exchange --help` lists the commands.
package main

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"exchange/internal/cli"
	"exchange/internal/cli/textfile"
	"exchange/internal/cli/usage"
	"exchange/internal/cluster"

	"github.com/spf13/cobra"
)

// Short names for what most commands use.
var (
	printJSON        = cli.PrintJSON
	untilInterrupted = cli.UntilInterrupted
	unsafe           = cli.Unsafe
	unlessStopped    = cli.UnlessStopped
)

// Exit statuses.
const (
	exitFailed    = cli.ExitFailed
	exitCannotRun = cli.ExitCannotRun
	exitUnsafe    = cli.ExitUnsafe
)

// failed is cli.Failed, except that a cluster which could not be started means "could not run".
func failed(err error) error {
	if errors.As(err, new(cluster.StartError)) {
		return err
	}
	return cli.Failed(err)
}

func main() {
	if err := cli.Execute(rootCommand()); err != nil {
		text := folded(os.Stderr, "exchange: "+textfile.Printable(err.Error()))
		fmt.Fprintln(os.Stderr, colours(os.Stderr).red("exchange:")+strings.TrimPrefix(text, "exchange:"))
		os.Exit(cli.StatusOf(err))
	}
}

func rootCommand() *cobra.Command {
	root := &cobra.Command{
		Use:   "exchange",
		Short: "A replicated order-matching exchange",
		Long: `A replicated order-matching exchange: every order is replicated to a majority before it is matched,
and when the leader is killed, another one takes over within milliseconds without losing an order.`,
		Example: `  exchange demo                       a cluster with sample traders on this host
  exchange status                     the leader, and whether the replicas agree
  exchange watch ABC                  price levels and trades
  exchange client                     orders by hand`,
	}
	for _, command := range []func() *cobra.Command{
		demoCommand, serveCommand, configCommand, doctorCommand, clientCommand, watchCommand, topCommand, statusCommand, replayCommand, generateCommand, drillCommand, benchCommand, adminCommand, journalCommand, backupCommand, restoreCommand, recoverCommand, cleanCommand, simulateCommand,
		playCommand,
		tradesCommand, ordersCommand, ledgerCommand, recordsCommand, bridgeCommand,
		badClientsPeerCommand, hashPeerCommand, versionCommand,
	} {
		root.AddCommand(command())
	}
	root.AddCommand(benchProcessCommands()...)
	usage.RefuseIdleFlags(root, flagRules)
	addUpLists(root)
	return cli.Program(root)
}
