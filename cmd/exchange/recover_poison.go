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
	"exchange/internal/remote"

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

// printPoison says which commands replicas wait before. It reports whether that is all there is to
// say. If the command cannot be set aside, the other members may be able to continue.
func printPoison(out io.Writer, r *remote.Recovery) (complete bool) {
	var entry uint64
	for _, m := range r.All() {
		if p := m.Poison; p != nil {
			fmt.Fprintf(out, "replica %d has died twice at %s\n", m.ID, textfile.Printable(p.String()))
			entry = p.Entry
		}
	}
	if entry == 0 {
		return false
	}
	fmt.Fprintln(out, "to try again, with more memory or a fixed program: stop and start these replicas")
	var silent consensus.Seats
	var without []int
	for _, m := range r.Survivors.Standings {
		if !m.NonVoter && !m.Running {
			silent, without = silent.With(m.ID), append(without, m.ID)
		}
	}
	if err := r.Survivors.CheckSetAside(entry, without); err != nil {
		fmt.Fprintln(out, "the command cannot be set aside:", err)
		return r.Best == nil
	}
	fmt.Fprintf(out, "to reject the command and continue with the market halted: add --set-aside %d\n", entry)
	if silent != 0 {
		fmt.Fprintf(out, "if the voters that do not answer cannot come back, also add --without %s\n", remote.IDs(silent))
	}
	return true
}

func printCommandsSetAside(out io.Writer, r *remote.Recovery) {
	for _, p := range r.CommandsSetAside {
		fmt.Fprintln(out, textfile.Printable(fmt.Sprintf("%s: %s has set aside %v",
			time.Unix(0, p.SetAside).UTC().Format(time.RFC3339), p.Operator, p)))
	}
}
