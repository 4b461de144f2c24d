package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"exchange/internal/bridge"
	"exchange/internal/cli/login"
	"exchange/internal/cli/textfile"
	"exchange/internal/remote"

	"github.com/spf13/cobra"
)

func bridgeCommand() *cobra.Command {
	c := &cobra.Command{Use: "bridge", Short: "Publish trades, order events and reference data to other systems",
		Example: "  exchange bridge nats -c replica-2.toml --nats nats://10.0.0.9:4222"}
	c.AddCommand(bridgeNATSCommand())
	return c
}

func bridgeNATSCommand() *cobra.Command {
	var t target
	var o bridge.Options
	c := &cobra.Command{
		Use: "nats", Short: "Publish trades, order events and reference data to NATS JetStream", Args: cobra.NoArgs,
		Long: `Publishes the cluster's events as JSON to a stream of NATS JetStream, on subjects like
exchange.trades.ABC: each event once, and in the order of the log. It creates the stream if there is none, and
continues after the stream's last message. Several bridges may run at once, on any hosts.

The bridge reads from a follower, and waits for replicas and NATS servers that are down. It ends with status 1 if no
replica has the entries that it needs, or if the stream belongs to another cluster. Ctrl-C and SIGTERM end it with
status 0.`,
		Example: `  exchange bridge nats
  exchange bridge nats -c replica-2.toml --nats nats://10.0.0.7:4222,nats://10.0.0.8:4222
  exchange bridge nats --http https://10.0.0.2:9182 --tls-authority ca.pem --operator bridge --nats-creds bridge.creds
  exchange bridge nats --stream CLEARING --subject clearing --only trades,days --from-day yesterday`,
		RunE: func(c *cobra.Command, _ []string) error {
			for _, name := range []string{"nats", "stream", "subject", "only", "from-day"} {
				if f := c.Flags().Lookup(name); f.Changed && strings.Trim(f.Value.String(), "[]") == "" {
					return fmt.Errorf("--%s is empty; give a value, or leave the flag out", name)
				}
			}
			o.URL = cmp.Or(o.URL, os.Getenv("NATS_URL"))
			if err := t.forBridge(&o); err != nil {
				return err
			}
			o.Notice = func(line string) {
				fmt.Fprintln(c.ErrOrStderr(), time.Now().UTC().Format(time.RFC3339), textfile.Printable(line))
			}
			ctx, stop := untilInterrupted()
			defer stop()
			err := bridge.Run(ctx, o)
			if errors.As(err, new(bridge.UsageError)) {
				return err
			}
			return failed(err)
		},
	}
	t.flags(c)
	f := c.Flags()
	f.Lookup("http").Usage = "HTTP addresses of replicas, with commas between them; https://HOST:PORT for the port admin, with --operator"
	f.StringVar(&o.URL, "nats", "", "NATS servers, with commas between them (default: the environment's NATS_URL, which may have a password; "+
		"the demo's server; "+bridge.DefaultURL+")")
	f.StringVar(&o.CredentialsFile, "nats-creds", "", "file with the credentials of a NATS user")
	f.StringVar(&o.NkeyFile, "nats-nkey", "", "file with the NKey seed of a NATS user")
	f.StringVar(&o.Authority, "nats-tls-authority", "", "PEM file with the authority that signed the NATS servers' certificates (default: the system's)")
	f.StringVar(&o.Certificate, "nats-tls-certificate", "", "PEM file with our certificate, if NATS asks for one")
	f.StringVar(&o.Key, "nats-tls-key", "", "PEM file with the key of --nats-tls-certificate")
	f.StringVar(&o.Stream, "stream", bridge.DefaultStream, "name of the stream")
	f.StringVar(&o.Subject, "subject", bridge.DefaultSubject, "prefix of all subjects")
	f.IntVar(&o.Copies, "stream-replicas", 0, "NATS replicas of a new stream (default: 3 in a NATS cluster, otherwise 1)")
	f.StringSliceVar(&o.Only, "only", nil, "publish only these kinds, of: "+strings.Join(bridge.KindNames, ", "))
	f.StringVar(&o.FromDay, "from-day", "", "where an empty stream begins: a feed session, a date, today, yesterday or all (default: all)")
	c.MarkFlagsMutuallyExclusive("nats-creds", "nats-nkey")
	return c
}

// forBridge is target.replicas for a bridge, which waits for replicas that do not answer yet.
func (t *target) forBridge(o *bridge.Options) (err error) {
	o.Password, err = login.Password("", t.passwordFile)
	if err != nil {
		return err
	}
	o.TLS, err = t.secure.Config()
	if err != nil {
		return err
	}
	if err := t.checkTLS(o.TLS != nil); err != nil {
		return err
	}
	o.Operator = t.operator
	switch {
	case t.http != "":
		o.Replicas, err = addressesOf("--http", t.http)
		return err
	case t.config != "":
		cfg, err := remote.Load(t.config)
		if err != nil {
			return err
		}
		o.Cluster, o.ClusterID = cfg.Cluster, cfg.ClusterID()
		for _, m := range slices.Backward(cfg.Current()) { // the last members are the last to lead
			o.Replicas = append(o.Replicas, cfg.Inner(m))
		}
		o.Token = cfg.Token
		if o.TLS == nil {
			o.TLS, err = cfg.InnerTLS()
		}
		return err
	}
	dir, f, err := findCluster(t.dir)
	if err != nil {
		return err
	}
	o.Token = func() string { return f.Token(dir) }
	for _, r := range slices.Backward(f.Replicas) {
		o.Replicas = append(o.Replicas, r.HTTP)
	}
	o.URL = cmp.Or(o.URL, f.NATS)
	return nil
}
