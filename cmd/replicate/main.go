// Command replicate runs other programs' servers as replicated ones: each write is in the memory of
// a majority of replicas before its answer, and another replica continues when the leader dies.
// `replicate --help` lists the applications, and README.md says how to run a cluster.
package main

import (
	"fmt"
	"os"

	"exchange/internal/cli"
	"exchange/internal/cli/textfile"
	"exchange/internal/cli/usage"

	"github.com/spf13/cobra"
)

// Short names for what most commands use.
var (
	printJSON        = cli.PrintJSON
	untilInterrupted = cli.UntilSignalled
	unsafe           = cli.Unsafe
	failed           = cli.Failed
)

func main() {
	if err := cli.Execute(rootCommand()); err != nil {
		fmt.Fprintln(os.Stderr, "replicate:", textfile.Printable(err.Error()))
		os.Exit(cli.StatusOf(err))
	}
}

func rootCommand() *cobra.Command {
	root := &cobra.Command{
		Use: "replicate", Short: "Replicate an unmodified server over several processes or hosts",
		Long: `Runs an unmodified server as a replicated one. Clients connect to any replica. Each write is in the memory of a
majority of the replicas before its answer, and another replica continues when the leader dies.`,
		Example: `  replicate redis demo                three replicas on this host; Ctrl-C ends them
  replicate redis status              the leader, and the progress of each replica
  replicate redis drill leader-kill   kill leaders under load, and check that nothing was lost`,
	}
	for _, a := range applications {
		root.AddCommand(applicationCommand(a))
	}
	root.AddCommand(benchAllCommand())
	usage.RefuseIdleFlags(root, []usage.FlagRule{{Flags: "cluster", Needs: "secret-file"}})
	return cli.Program(root)
}
