package main

import (
	"fmt"

	"github.com/spf13/pflag"

	"exchange/internal/logon"
)

// serveFlag adds --serve, which is gateway.serve, to a command that starts a cluster.
func serveFlag(f *pflag.FlagSet, serve *string) {
	f.StringVar(serve, "serve", logon.ServeAll, "which replicas take orders over FIX, OUCH and REST: all or leader")
}

func checkServe(serve string) error {
	if serve != logon.ServeAll && serve != logon.ServeLeader {
		return fmt.Errorf("--serve %q: choose all or leader", serve)
	}
	return nil
}
