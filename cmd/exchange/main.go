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
		clearProgress()
		text := folded(os.Stderr, "exchange: "+textfile.Printable(textfile.Shortened(err.Error())))
		fmt.Fprintln(os.Stderr, colours(os.Stderr).red("exchange:")+strings.TrimPrefix(text, "exchange:"))
		os.Exit(cli.StatusOf(err))
	}
}

// commandsByName has the functions that make commands.
type commandsByName map[string]func() *cobra.Command

// commandGroups has the commands that the help lists, grouped by task as in docs/README.md.
var commandGroups = []struct {
	title    string
	commands commandsByName
}{
	{"Get started:", commandsByName{
		"client": clientCommand, "demo": demoCommand, "drill": drillCommand, "watch": watchCommand,
	}},
	{"Test or teach:", commandsByName{
		"bench": benchCommand, "clean": cleanCommand, "generate": generateCommand,
		"play": playCommand, "replay": replayCommand, "simulate": simulateCommand,
	}},
	{"Run a venue:", commandsByName{
		"admin": adminCommand, "bridge": bridgeCommand, "ledger": ledgerCommand, "orders": ordersCommand,
		"records": recordsCommand, "trades": tradesCommand,
	}},
	{"Operate a cluster:", commandsByName{
		"config": configCommand, "doctor": doctorCommand, "found": foundCommand, "reload": reloadCommand,
		"serve": serveCommand, "status": statusCommand, "top": topCommand, "version": versionCommand,
	}},
	{"Back up and recover:", commandsByName{
		"backup": backupCommand, "journal": journalCommand, "recover": recoverCommand, "restore": restoreCommand,
	}},
}

// rootFor returns the program for its arguments. If they begin with a command, the program has only
// that command: making all of them takes longer than many a command runs.
func rootFor(args []string) *cobra.Command {
	for _, group := range commandGroups {
		if len(args) > 0 && group.commands[args[0]] != nil {
			return rootWith(group.commands[args[0]]())
		}
	}
	return rootCommand()
}

// rootCommand returns the program with all its commands, also the hidden ones.
func rootCommand() *cobra.Command {
	all := append(benchProcessCommands(), badClientsPeerCommand(), hashPeerCommand())
	var groups []*cobra.Group
	for _, group := range commandGroups {
		groups = append(groups, &cobra.Group{ID: group.title, Title: group.title})
		for _, newCommand := range group.commands {
			command := newCommand()
			command.GroupID = group.title
			all = append(all, command)
		}
	}
	root := rootWith(all...)
	root.AddGroup(groups...)
	root.SetHelpCommandGroupID(groups[0].ID)
	return root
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
  exchange client                     orders by hand
  exchange drill leader-kill          failover time, and a check for lost orders`,
		PersistentPreRun: becomeReplicaUser,
	}
	root.AddCommand(commands...)
	usage.RefuseIdleFlags(root, flagRules)
	addUpLists(root)
	completeAdvice(root)
	return cli.Program(root)
}
