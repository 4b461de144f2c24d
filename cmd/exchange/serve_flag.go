package main

import (
	"fmt"

	"exchange/internal/gateway"

	"github.com/spf13/pflag"
)

// serveFlag adds --serve, which is gateway.serve, to a command that starts a cluster.
func serveFlag(f *pflag.FlagSet, serve *string) {
	f.StringVar(serve, "serve", gateway.ServeAll, "which replicas take orders over FIX, OUCH and REST: all or leader")
}

func checkServe(serve string) error {
	if serve != gateway.ServeAll && serve != gateway.ServeLeader {
		return fmt.Errorf("--serve %q: choose all or leader", serve)
	}
	return nil
}
