package main

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"exchange/consensus/replica"
	"exchange/internal/cli/datadir"
	"exchange/internal/cli/textfile"
	"exchange/internal/membership"
	"exchange/internal/replicate/cluster"
	"exchange/internal/replicate/node"

	"github.com/spf13/cobra"
)

func serveCommand(a application) *cobra.Command {
	var file, join, dir, name, secretFile string
	var id int
	var leashed, found bool
	c := &cobra.Command{
		Use: "serve -c FILE", Short: "Run one replica from a configuration file", Args: cobra.NoArgs,
		Long: `Runs one replica until SIGINT or SIGTERM. The replicas of a new cluster wait for the command
found. A replica that restarts gets the state of another replica, while the others continue.

A new host of a running cluster needs no file: give it --id and --join, and add it with admin member add. It gets the cluster's
settings from that member, and keeps them in --dir. The same command starts it again, also when that member is gone.`,
		Example: fmt.Sprintf("  replicate %[1]s config --hosts 10.0.0.1,10.0.0.2,10.0.0.3 --id 1 > replica.toml\n  replicate %[1]s serve -c replica.toml\n  replicate %[1]s serve --id 4 --join 10.0.0.1:6411 --dir /var/lib/replicate", a.name),
		RunE: func(c *cobra.Command, _ []string) (err error) {
			if join != "" {
				file, err = writeOwnFile(dir, id, join, name, secretFile)
			} else if file == "" {
				err = errors.New("--config is missing; name the replica's file with -c FILE, or a running member with --id ID --join ADDRESS")
			}
			if err != nil {
				return err
			}
			ctx, stop := untilInterrupted()
			err = cluster.Join(ctx, a.name, file, func(why string) { fmt.Fprintln(c.ErrOrStderr(), why) })
			interrupted := ctx.Err() != nil
			stop()
			if interrupted {
				return nil
			} else if err != nil {
				return err
			}
			cfg, err := cluster.ReadConfig(file)
			if err != nil {
				return err
			}
			if err = cfg.DataPaths(file).Note(); errors.Is(err, datadir.ErrNotNoted) {
				fmt.Fprintln(c.ErrOrStderr(), "warning:", err)
			} else if err != nil {
				return err
			}
			if err = a.Serve(a.name, cfg, found, leashed); errors.Is(err, node.ErrReload) {
				return failed(errors.Join(err, serveAgain()))
			}
			return err
		},
	}
	c.Flags().StringVarP(&file, "config", "c", "", "the replica's TOML file")
	c.Flags().BoolVar(&found, "found", false,
		"bootstrap a new cluster even if not all voters answer: acknowledged writes are lost if there was one")
	c.Flags().BoolVar(&leashed, "leashed", false, "end when standard input is closed")
	_ = c.Flags().MarkHidden("leashed")
	c.Flags().StringVar(&join, "join", "", "in place of -c: a running member's state address")
	c.Flags().IntVar(&id, "id", 0, "with --join: this member's id")
	c.Flags().StringVar(&dir, "dir", "replicate-data", "with --join: the directory for this member's settings and journal")
	c.Flags().StringVar(&secretFile, "secret-file", "", "with --join: file whose first line is the cluster's secret, or without one the password of [redis]")
	c.Flags().StringVar(&name, "cluster", "", "with --secret-file: the cluster's name (default: "+a.name+")")
	for _, flag := range []string{"join", "id", "dir", "secret-file", "cluster"} {
		c.MarkFlagsMutuallyExclusive("config", flag)
	}
	return c
}

// writeOwnFile writes the flags of a host that joins into its own file, and returns its path.
func writeOwnFile(dir string, id int, join, name, secretFile string) (string, error) {
	keys := map[string]string{"cluster": name}
	if secretFile != "" {
		text, err := textfile.Read(secretFile)
		if err != nil {
			return "", fmt.Errorf("--secret-file: %w", err)
		}
		line, _, _ := strings.Cut(string(text), "\n")
		keys["secret"] = strings.TrimSuffix(line, "\r")
	}
	return membership.WriteOwnFile(dir, id, join, keys)
}

// serveAgain replaces this process by a new start with the same id. It returns only if that fails.
func serveAgain() error {
	program, err := os.Executable()
	if err != nil {
		return err
	}
	// The cluster exists, so the new start must not found another one.
	args := slices.DeleteFunc(slices.Clone(os.Args), func(arg string) bool {
		return arg == "--found" || strings.HasPrefix(arg, "--found=")
	})
	return syscall.Exec(program, args, os.Environ())
}

func configCommand(a application) *cobra.Command {
	var hosts string
	var id, base int
	c := &cobra.Command{
		Use: "config", Short: "Print the configuration file of a replica", Args: cobra.NoArgs,
		Long: `Unless all hosts are loopback addresses, the file gets a random secret, which all members need, and TLS for
replication. So run this command once, copy the file to the other hosts, and change only its id there.`,
		Example: fmt.Sprintf("  replicate %s config --hosts 10.0.0.1,10.0.0.2,10.0.0.3 --id 1 > replica.toml", a.name),
		RunE: func(c *cobra.Command, _ []string) error {
			all := strings.Split(hosts, ",")
			if len(all)%2 == 0 || id < 1 || id > len(all) {
				return fmt.Errorf("--hosts needs an odd number of hosts, and --id is one of them: 1 to %d", len(all))
			}
			cfg := cluster.Config{
				Cluster: a.name, ID: id, Dir: "/var/lib/replicate", Provider: "tcp", Durability: replica.DurabilityDisk,
				Members: cluster.MembersAt(all, base),
			}
			if err := cfg.Check(); err != nil {
				return err
			}
			if !cluster.OnOneHost(cfg.Members) {
				cfg.Secret, cfg.ReplicationTLS = rand.Text(), true
				fmt.Fprintln(c.ErrOrStderr(), "all members need this file's secret: copy the file to the other hosts, and change only its id")
			}
			if err := cfg.CheckAccess(a.name, cfg.Members[id-1]); err != nil {
				fmt.Fprintln(c.ErrOrStderr(), "edit the file before serve:", err)
			}
			return cfg.Write(c.OutOrStdout())
		},
	}
	c.Flags().StringVar(&hosts, "hosts", "127.0.0.1,127.0.0.1,127.0.0.1", "the replicas' hosts")
	c.Flags().IntVar(&id, "id", 1, "the replica that the file is for")
	c.Flags().IntVar(&base, "base-port", 6400, "ports are counted from here")
	return c
}

// startPatience bounds the wait for a cluster to be ready.
const startPatience = time.Minute
