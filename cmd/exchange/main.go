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
	if err := cli.Execute(rootFor(os.Args[1:])); err != nil {
		text := folded(os.Stderr, "exchange: "+textfile.Printable(err.Error()))
		fmt.Fprintln(os.Stderr, colours(os.Stderr).red("exchange:")+strings.TrimPrefix(text, "exchange:"))
		os.Exit(cli.StatusOf(err))
	}
}

// commands make the commands that the help lists, by their names.
var commands = map[string]func() *cobra.Command{
	"admin": adminCommand, "backup": backupCommand, "bench": benchCommand, "bridge": bridgeCommand,
	"clean": cleanCommand, "client": clientCommand, "config": configCommand, "demo": demoCommand,
	"doctor": doctorCommand, "drill": drillCommand, "generate": generateCommand, "journal": journalCommand,
	"ledger": ledgerCommand, "orders": ordersCommand, "play": playCommand, "records": recordsCommand,
	"recover": recoverCommand, "replay": replayCommand, "restore": restoreCommand, "serve": serveCommand,
	"simulate": simulateCommand, "status": statusCommand, "top": topCommand, "trades": tradesCommand,
	"version": versionCommand, "watch": watchCommand, "found": foundCommand,
}

// rootFor returns the program for its arguments. If they begin with a command, the program has only
// that command: making all of them takes longer than many a command runs.
func rootFor(args []string) *cobra.Command {
	if len(args) > 0 && commands[args[0]] != nil {
		return rootWith(commands[args[0]]())
	}
	return rootCommand()
}

// rootCommand returns the program with all its commands, also the hidden ones.
func rootCommand() *cobra.Command {
	all := append(benchProcessCommands(), badClientsPeerCommand(), hashPeerCommand())
	for _, command := range commands {
		all = append(all, command())
	}
	return rootWith(all...)
}

func rootWith(commands ...*cobra.Command) *cobra.Command {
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
	root.AddCommand(commands...)
	usage.RefuseIdleFlags(root, flagRules)
	addUpLists(root)
	completeAdvice(root)
	return cli.Program(root)
}
