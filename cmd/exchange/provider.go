package main

import (
	"errors"
	"fmt"
	"os"

	"exchange/consensus/replica"

	"github.com/spf13/pflag"
)

// providerFlag adds --provider to a command that starts a cluster.
func providerFlag(f *pflag.FlagSet, provider *string) {
	f.StringVar(provider, "provider", "", "transport between the replicas: shm, tcp or verbs (default: shm, or tcp where shm cannot run)")
}

// clusterTLSFlag adds --tls to a command that starts a cluster. without names what has no TLS.
func clusterTLSFlag(f *pflag.FlagSet, secure *bool, without string) {
	f.BoolVar(secure, "tls", false, "use TLS between the replicas and at the FIX and OUCH ports, as exchange config init "+
		"sets it up; needs --provider tcp. "+without+" have no TLS")
}

func checkClusterTLS(secure bool, provider string) error {
	if secure && provider != "tcp" {
		return errors.New("--tls needs --provider tcp, because only that transport replicates over TLS")
	}
	return nil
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
