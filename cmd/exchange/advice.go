package main

import (
	"io"
	"slices"
	"strings"

	"exchange/internal/advice"
	"exchange/internal/cli/shell"
	"exchange/internal/cluster"
	"exchange/internal/remote"

	"github.com/spf13/cobra"
)

var (
	// advising lists the commands whose output and errors may suggest other commands.
	advising = []string{"status", "doctor", "recover", "restore", "found", "admin"}
	// advisingInErrors lists the commands that do so only in errors. Their flags for addresses and
	// for TLS mean the ports for clients.
	advisingInErrors = []string{"serve", "client", "play"}
	// printingData lists the admin commands whose output is stored text, and must not change.
	printingData = []string{"export", "actions"}
)

// completeAdvice makes the commands that a command suggests reach the same cluster.
func completeAdvice(root *cobra.Command) {
	for _, c := range root.Commands() {
		if operates := slices.Contains(advising, c.Name()); operates || slices.Contains(advisingInErrors, c.Name()) {
			completeAdviceOf(c, operates)
		}
	}
}

func completeAdviceOf(c *cobra.Command, operates bool) {
	for _, below := range c.Commands() {
		completeAdviceOf(below, operates)
	}
	run := c.RunE
	if run == nil {
		return
	}
	c.RunE = func(c *cobra.Command, args []string) error {
		t := adviceTarget(c, operates)
		if t.Config+t.Dir+t.HTTP == "" {
			return run(c, args)
		}
		if asJSON, _ := c.Flags().GetBool("json"); operates && !asJSON && !slices.Contains(printingData, c.Name()) {
			c.SetOut(t.Writer(c.OutOrStdout()))
		}
		if err := run(c, args); err != nil {
			return advisingError{err, t}
		}
		return nil
	}
}

// adviceTarget returns the flags that name the cluster of a command.
func adviceTarget(c *cobra.Command, operates bool) advice.Target {
	given := func(names ...string) string {
		var words []string
		for _, name := range names {
			if f := c.Flags().Lookup(name); f != nil && f.Changed {
				words = append(words, strings.Replace("--"+name, "--config", "-c", 1), shell.Word(f.Value.String()))
			}
		}
		return strings.Join(words, " ")
	}
	t := advice.Target{Config: given("config")}
	if c.Name() != "serve" { // its --dir is no demo's
		t.Dir = given("dir")
	}
	if operates {
		t.HTTP = given("http")
		t.Login = given("operator", "password-file", "tls-authority", "tls-certificate", "tls-key", "tls-name")
	}
	return t
}

// adviseLeader returns the output for a survey. If --http names a follower, the suggested commands
// get the leader's address, because the follower would refuse them.
func adviseLeader(c *cobra.Command, api *remote.Client, addresses map[int]string, s cluster.Survey) io.Writer {
	if t := adviceTarget(c, true); t.HTTP != "" {
		if leader := api.UnaskedLeader(addresses, s); leader != "" {
			t.HTTP = "--http " + shell.Word(leader)
			return t.Writer(c.OutOrStdout())
		}
	}
	return c.OutOrStdout()
}

// advisingError is an error whose text has complete commands.
type advisingError struct {
	error
	target advice.Target
}

func (e advisingError) Error() string { return e.target.Complete(e.error.Error()) }
func (e advisingError) Unwrap() error { return e.error }
