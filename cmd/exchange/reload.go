package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"exchange/internal/cli/journald"
	"exchange/internal/config"
	"exchange/internal/daemon"
	"exchange/internal/replicaapi"

	"github.com/spf13/cobra"
)

func reloadCommand() *cobra.Command {
	var file string
	var pid int32
	c := &cobra.Command{
		Use: "reload -c FILE --pid PID", Short: "Have a replica on this host read its files again", Args: cobra.NoArgs,
		Long: `Checks the file, has the replica read its configuration and certificates again, and prints what has changed. If the
replica refuses them, nothing changes, and the exit status is 1. systemctl reload runs this command.

A reload changes no reference data. It fails if the file has an edit of that data which the cluster lacks: run
exchange admin apply first.

A replica reports no result if it waits to join, or does not run on Linux. The command then
sends SIGHUP, checks the certificates itself, and prints a warning.`,
		Example: "  exchange reload -c replica-1.toml --pid 4711",
		RunE: func(c *cobra.Command, _ []string) error {
			if file == "" || pid < 1 {
				return errors.New("name the replica: give its file with -c FILE, and the process of exchange serve with --pid PID")
			}
			cfg, err := config.Load(file)
			if err != nil && !errors.Is(err, config.ErrNotJoined) {
				return err
			}
			out := journald.Output(c.OutOrStdout())
			result, err := daemon.Reload(int(pid))
			switch {
			case errors.Is(err, daemon.ErrNoReloadSocket):
				return reloadBySignal(out, cfg, int(pid))
			case err != nil:
				return failed(fmt.Errorf("the replica has not answered: %w; its server log says whether it has reloaded", err))
			case result.Refused != "":
				return failed(fmt.Errorf("%s: %s", daemon.NotReloaded, result.Refused))
			}
			printReloaded(out, result)
			return nil
		},
	}
	c.Flags().StringVarP(&file, "config", "c", "", "the configuration file with which the replica was started")
	c.Flags().Int32Var(&pid, "pid", 0, "the replica's process id, which the first line of its server log has")
	return c
}

func printReloaded(out io.Writer, r daemon.Reloaded) {
	fmt.Fprintln(out, "reloaded; changed settings:", cmp.Or(strings.Join(r.Changed, ", "), "none"))
	if len(r.NeedRestart) > 0 {
		fmt.Fprintln(out, "warning: these settings change only with a restart:", strings.Join(r.NeedRestart, ", "))
	}
	if r.CertificatesWait != "" {
		fmt.Fprintf(out, "warning: the old certificates stay in use for now: %s; %s\n", r.CertificatesWait,
			replicaapi.CertificateAdvice)
	}
}

// reloadBySignal reloads a replica that reports no result, such as one that waits to join.
// It sends the signal even if a certificate is wrong, because the replica refuses
// only certificates that have changed. cfg is nil for a host that has not joined.
func reloadBySignal(out io.Writer, cfg *config.Config, pid int) error {
	if err := checkIsReplica(pid); err != nil {
		return fmt.Errorf("--pid %d: %w; exchange status shows each replica's process id", pid, err)
	}
	if err := syscall.Kill(pid, syscall.SIGHUP); err != nil {
		return fmt.Errorf("--pid %d: %w; name the process of exchange serve, as its user or as root", pid, err)
	}
	fmt.Fprintf(out, "warning: SIGHUP was sent, but %v; read its server log\n", daemon.ErrNoReloadSocket)
	if cfg == nil {
		return nil
	}
	faults, _ := cfg.CheckCertificates()
	return failed(errors.Join(faults...))
}

// checkIsReplica refuses a process that /proc shows to be no replica. SIGHUP ends most programs.
func checkIsReplica(pid int) error {
	line, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
	if err != nil {
		return nil // The system has no /proc, or the signal will fail too.
	}
	args := strings.Split(string(line), "\x00")
	name := filepath.Base(args[0])
	isExchange := strings.Contains(name, "exchange") || name == filepath.Base(os.Args[0])
	if !isExchange || !slices.Contains(args, "serve") {
		return errors.New("that process is not exchange serve")
	}
	// A keeper has the arguments of its replica, and blocks the signal.
	if title, _ := os.ReadFile(fmt.Sprintf("/proc/%d/comm", pid)); string(title) == "keeper\n" {
		return errors.New("that process is the keeper of a replica")
	}
	return nil
}
