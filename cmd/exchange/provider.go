package main

import (
	"fmt"
	"os"

	"exchange/consensus/replica"

	"github.com/spf13/pflag"
)

// providerFlag adds --provider to a command that starts a cluster.
func providerFlag(f *pflag.FlagSet, provider *string) {
	f.StringVar(provider, "provider", "", "transport between the replicas: shm, tcp or verbs (default: shm, or tcp where shm cannot run)")
}

// chooseProvider fills in the default and says so when it is not shm; a provider asked for by name
// is taken or refused.
func chooseProvider(provider *string, say func(string)) error {
	if *provider != "" {
		return replica.CanRun(*provider)
	}
	var why error
	*provider, why = replica.BestProvider()
	if why != nil {
		say(fmt.Sprintf("* %v", why))
		say("* using the transport tcp between the replicas; --provider shm allows only shared memory")
	}
	return nil
}

func onStandardError(line string) { fmt.Fprintln(os.Stderr, line) }
