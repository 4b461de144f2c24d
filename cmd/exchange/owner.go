package main

import (
	"fmt"
	"os"

	"exchange/internal/cli/shell"
	"exchange/internal/config"
	"exchange/internal/owner"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"
)

// writesReplicaFiles reports whether a command makes files that a replica needs.
func writesReplicaFiles(c *cobra.Command) bool {
	switch c.CommandPath() {
	case "exchange serve":
		return !c.Flags().Changed("leashed") // The replicas of a demo belong to the demo's user.
	case "exchange recover":
		return c.Flags().Changed("lost") // The running replicas make all other changes.
	case "exchange backup":
		return c.Flags().Changed("keep") // The nightly backup must be able to remove this one.
	case "exchange restore", "exchange records move":
		return true
	}
	return false
}

// becomeReplicaUser runs before each command, and applies the rule of package owner.
func becomeReplicaUser(c *cobra.Command, _ []string) {
	if os.Geteuid() != 0 || !writesReplicaFiles(c) {
		return
	}
	// A flag that the command lacks gives the zero value.
	dir, _ := c.Flags().GetString("dir")
	id, _ := c.Flags().GetInt("id")
	if file, _ := c.Flags().GetString("config"); file != "" {
		dir, id = config.DirOf(file)
	}
	if dir == "" {
		return
	}
	user := owner.Of(dir, id)
	if err := user.Become(); err != nil {
		fmt.Fprintf(c.ErrOrStderr(), "warning: new files will belong to root (%v); if the replica runs as the user %v, "+
			"give them to that user with chown -R\n", err, user)
	}
}

// warnIfClosed returns a warning if only root's rights have let a command write to a directory.
// The system call access ignores those rights.
func warnIfClosed(dir string) []string {
	if unix.Access(dir, unix.R_OK|unix.W_OK|unix.X_OK) != unix.EACCES {
		return nil
	}
	return []string{fmt.Sprintf("the replica's user cannot write to %s; run chown %v %s, and let that user enter "+
		"the directories above it", dir, owner.User{UID: uint32(os.Getuid())}, shell.Path(dir))}
}
