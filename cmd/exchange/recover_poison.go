package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"os/user"
	"time"

	"exchange/consensus"
	"exchange/internal/cli/textfile"
	"exchange/internal/cluster"

	"github.com/spf13/cobra"
)

// setAsideFlags are the flags of recover for a poisoned entry.
type setAsideFlags struct {
	entry    uint64
	operator string
	without  []int
}

func (f *setAsideFlags) add(c *cobra.Command) {
	c.Flags().Uint64Var(&f.entry, "set-aside", 0, "the entry on which replicas have crashed twice; the command that "+
		"caused the crash is rejected")
	c.Flags().StringVar(&f.operator, "operator", "", "with --set-aside: the name for the audit log (default: the user's)")
	c.Flags().IntSliceVar(&f.without, "without", nil, "with --set-aside: voters that cannot be started, and may have answered for the entry")
}

func (f *setAsideFlags) check(c *cobra.Command) error {
	switch {
	case f.entry != 0:
	case c.Flags().Changed("set-aside"):
		return errors.New("--set-aside 0: entries count from 1; exchange recover names the entry")
	case f.operator != "" || len(f.without) > 0:
		return errors.New("--operator and --without belong to --set-aside; add it, or leave them out")
	}
	return nil
}

// operatorName is the name that goes on record: the given one, or else the user's.
func operatorName(given string) string {
	if who, err := user.Current(); given == "" && err == nil {
		given = who.Username
	}
	return cmp.Or(given, fmt.Sprint("user ", os.Getuid()))
}

// printPoison says which commands replicas wait before, and tells whether there are any.
func printPoison(out io.Writer, r *cluster.Recovery) bool {
	var entry uint64
	executed := false
	for _, m := range r.All() {
		if p := m.Poison; p != nil {
			fmt.Fprintf(out, "replica %d has died twice at %s\n", m.ID, textfile.Printable(p.String()))
			if entry = p.Entry; p.Executed {
				executed = true
				fmt.Fprintf(out, "replica %d has executed that entry before, so it cannot be set aside\n", m.ID)
			}
		}
	}
	if entry != 0 {
		fmt.Fprintln(out, "to try again, with more memory or a fixed program: stop and start these replicas")
	}
	if entry != 0 && !executed {
		fmt.Fprintf(out, "to reject the command and continue with the market halted: add --set-aside %d\n", entry)
		printSilentVoters(out, r)
	}
	return entry != 0
}

func printSilentVoters(out io.Writer, r *cluster.Recovery) {
	var silent consensus.Seats
	for _, m := range r.Survivors.Standings {
		if !m.NonVoter && !m.Running {
			silent = silent.With(m.ID)
		}
	}
	if silent != 0 {
		fmt.Fprintf(out, "if the voters that do not run cannot come back, also add --without %s\n", cluster.IDs(silent))
	}
}

func printCommandsSetAside(out io.Writer, r *cluster.Recovery) {
	for _, p := range r.CommandsSetAside {
		fmt.Fprintln(out, textfile.Printable(fmt.Sprintf("%s: %s has set aside %v",
			time.Unix(0, p.SetAside).UTC().Format(time.RFC3339), p.Operator, p)))
	}
}
