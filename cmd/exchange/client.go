package main

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"exchange/book"
	"exchange/internal/cli/lineedit"
	"exchange/internal/cli/login"
	"exchange/internal/cli/textfile"
	"exchange/internal/client"
	"exchange/internal/client/desk"
	"exchange/internal/cluster"
	"exchange/internal/remote"

	"github.com/spf13/cobra"
)

// clientOptions are the flags of client.
type clientOptions struct {
	fix, dir string
	config   string
	ouch     string // addresses, demoAddresses, or empty: FIX
	session  client.Credentials
	secure   login.TLS
	patience time.Duration

	passwordFile         string
	decimals             []string
	curl                 curlOptions
	asJSON, failOnReject bool
	// named: the flags have chosen the session or the account.
	named bool
}

// demoAddresses, as the value of --ouch, stands for the addresses of the demo or of -c.
const demoAddresses = "demo"

func clientCommand() *cobra.Command {
	var o clientOptions
	c := &cobra.Command{
		Use: "client", Short: "Enter orders over FIX or OUCH, or print a REST request", Args: cobra.NoArgs,
		Long: `Reads one command per line from standard input and shows the exchange's answers. It connects to any replica that
takes orders. If that replica fails, the client continues its session at another one.

` + desk.Help + `

On a terminal the arrow keys edit the line and bring back earlier lines. Ctrl-D or Ctrl-C ends the client.

` + curlHelp,
		Example: `  exchange client
  exchange client --sender CLIENT2
  echo "buy XYZ1 100@10.00" | exchange client --dir /tmp/my-demo
  echo "sell xyz1 100 @ market stop=9.50" | exchange client
  exchange client < orders.txt
  echo "buy XYZ1 100@10.00" | exchange client --json --fail-on-reject
  exchange client --fix 127.0.0.1:9101,127.0.0.1:9102 --sender CLIENT1 --target EXCHANGE
  exchange client -c replica.toml --sender CLIENT1 --password SECRET
  exchange client --curl
  exchange client --curl --request 'GET /accounts' --http https://venue.example:9251 --key-file key.json
  exchange client --ouch demo
  exchange client --ouch ring
  exchange client --fix /run/exchange/replica-1.fix.sock --sender CLIENT1
  exchange client --ouch 127.0.0.1:9111,127.0.0.1:9112 --username OUCH2 --password-file ouch2.txt
  exchange client --fix venue.example:9131 --sender CLIENT1 --tls-authority venue.pem --tls-certificate own.pem --tls-key own.key`,
		RunE: func(c *cobra.Command, _ []string) (err error) {
			if err := o.curl.check(); err != nil {
				return err
			}
			if o.curl.on {
				return o.curl.print(c, o.config, o.dir)
			}
			o.session.Password, err = login.Password(o.session.Password, o.passwordFile)
			if err != nil {
				return err
			}
			o.named = c.Flags().Changed("sender") || c.Flags().Changed("target") || c.Flags().Changed("username")
			return trade(c.InOrStdin(), c.OutOrStdout(), o)
		},
	}
	f := c.Flags()
	f.StringVar(&o.fix, "fix", "", "FIX addresses, HOST:PORT[,HOST:PORT…]"+ringsUsage+" (default: those of the demo that is running)")
	f.StringVar(&o.ouch, "ouch", "", "speak OUCH, at these addresses, HOST:PORT[,HOST:PORT…]"+ringsUsage+
		"; demo: the ports of the demo that is running, or of -c")
	f.StringVar(&o.dir, "dir", "", "directory of a demo's cluster")
	configFlag(c, &o.config)
	f.StringVar(&o.session.Sender, "sender", "CLIENT1", "our CompID; a demo without CLIENT1 gives its first session")
	f.StringVar(&o.session.Target, "target", cluster.Target, "the exchange's CompID")
	f.StringVar(&o.session.Username, "username", "", "tag 553, or the OUCH account (default: the demo's)")
	f.StringVar(&o.session.Password, "password", "", "tag 554, or the OUCH account's (default: the demo's); other "+
		"users of this host can see it, so prefer --password-file, or the environment's EXCHANGE_PASSWORD")
	f.StringVar(&o.passwordFile, "password-file", "", "file whose first line is the password")
	c.MarkFlagsMutuallyExclusive("password", "password-file")
	o.secure.Flags(c)
	f.StringArrayVar(&o.decimals, "decimals", nil, "with --ouch, an instrument's decimals of prices and quantities, like BTC-USD=2,5; may be repeated (default: asked of the demo, or of the cluster of -c)")
	f.DurationVar(&o.patience, "patience", 10*time.Second, "how long to wait for a logon, and at the end for answers")
	f.BoolVar(&o.asJSON, "json", false, "print one JSON object for each line of output")
	f.BoolVar(&o.failOnReject, "fail-on-reject", false, "end with status 1 if an order, a cancel or a replacement was rejected")
	o.curl.flags(c)
	return c
}

// deskOptions completes the flags from the demo's cluster.json or the configuration. Neither is
// read if the flags have addresses and name no such file.
func (o *clientOptions) deskOptions() (d desk.Options, err error) {
	d = desk.Options{OUCH: o.ouch != "", Patience: o.patience, FailOnReject: o.failOnReject,
		Session: client.Options{Credentials: o.session}}
	s := &d.Session
	s.TLS, err = o.secure.Config()
	if err != nil {
		return d, err
	}
	flag, given, service, rings := "--fix", o.fix, cluster.FIX, cluster.Replica.FIXRingAddress
	if d.OUCH {
		flag, given, service, rings = "--ouch", o.ouch, cluster.OUCH, cluster.Replica.OUCHRingAddress
		s.Username = cmp.Or(s.Username, "OUCH1")
	}
	if given != ringAddresses && o.ouch != demoAddresses {
		s.Addresses, err = addressesOf(flag, given)
	}
	told, bad := desk.ParseDecimals(o.decimals)
	if len(told) > 0 && !d.OUCH {
		bad = errors.New("--decimals is for --ouch: FIX messages carry their own decimals")
	}
	if err = cmp.Or(err, bad); err != nil || s.Addresses != nil && o.dir == "" && o.config == "" {
		d.Find = finder(told, nil)
		return d, err
	}
	api := remote.NewClient()
	source, f, err := describedBy(api, o.config, o.dir, s.TLS)
	if err != nil {
		return d, err
	}
	d.Find = finder(told, f.Products(api))
	if given == ringAddresses {
		s.Addresses, err = ringsOf(f, rings)
		if err != nil {
			return d, fmt.Errorf("%s: %w", source, err)
		}
	} else {
		s.Addresses, s.TLS, err = orderPorts(f, service, s.Addresses, s.TLS)
		if err != nil {
			return d, err
		}
	}
	d.Symbols = f.Symbols()
	if len(f.FIXSessions) == 0 && len(f.OUCH) == 0 {
		return d, nil // only the cluster has the reference data, as on a host that has joined
	}
	// The files lack sessions and accounts that `exchange admin` has added, so the exchange judges
	// a name that the user has given. For a demo, a name without a password is most likely a typo.
	tryUnlisted := o.named && (!f.Demo || s.Password != "")
	if d.OUCH {
		at := slices.IndexFunc(f.OUCH, func(a cluster.Account) bool { return strings.EqualFold(a.Username, s.Username) })
		if at < 0 && !o.named && f.Demo {
			at = slices.IndexFunc(f.OUCH, func(a cluster.Account) bool { return a.Password != "" })
			if at >= 0 {
				s.Username = f.OUCH[at].Username
			}
		}
		if at < 0 && tryUnlisted {
			return d, nil
		}
		if at < 0 {
			return d, fmt.Errorf("%s has no OUCH account %s: see its ouch_accounts, and choose with --username. "+
				"For an account that an operator has added, also give its password", source, s.Username)
		}
		s.Password = cmp.Or(s.Password, f.OUCH[at].Password)
		return d, nil
	}
	at := slices.IndexFunc(f.FIXSessions, func(k cluster.Session) bool { return k.Sender == s.Sender && k.Target == s.Target })
	if at < 0 && !o.named && f.Demo && len(f.FIXSessions) > 0 {
		at, s.Sender, s.Target = 0, f.FIXSessions[0].Sender, f.FIXSessions[0].Target
	}
	if at < 0 && tryUnlisted {
		return d, nil
	}
	if at < 0 {
		return d, fmt.Errorf("%s has no FIX session %s>%s: see its fix_sessions, and choose with --sender and --target. "+
			"For a session that an operator has added, also give its password, or give the address with --fix "+
			"instead of --dir or -c", source, s.Sender, s.Target)
	}
	s.Username, s.Password = cmp.Or(s.Username, f.FIXSessions[at].Username), cmp.Or(s.Password, f.FIXSessions[at].Password)
	return d, nil
}

// finder gives the decimals that the user has told, or else those that the cluster lists.
func finder(told map[string]book.Decimals, listed *cluster.Products) func(string) (string, book.Decimals, error) {
	return func(symbol string) (string, book.Decimals, error) {
		if d, known := told[symbol]; known || listed == nil && len(told) > 0 {
			return symbol, d, nil
		}
		if listed == nil {
			return symbol, 0, errors.New("OUCH does not send them")
		}
		l, _, err := listed.Find(symbol)
		return l.FeedSymbol, l.Decimals, err
	}
}

// typeAhead bounds the lines that are read and not yet executed.
const typeAhead = 1024

func trade(in io.Reader, out io.Writer, o clientOptions) error {
	d, err := o.deskOptions()
	if err != nil {
		return err
	}
	if err := checkNoTLSOnRings(d.Session.Addresses, d.Session.TLS); err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	lines, unread := make(chan string, typeAhead), make(chan error, 1)
	print, p := newPrinter(out), colours(out)
	d.Typed = onTerminal(in)
	if keyboard, isFile := in.(*os.File); isFile && d.Typed && drawsOn(out) && !o.asJSON {
		editor, err := lineedit.Start(keyboard, out, "order> ", lines, stop)
		if err != nil {
			return err
		}
		defer editor.Close()
		print = newPrinter(editor)
	} else {
		go func() {
			defer close(lines)
			s := bufio.NewScanner(textfile.NewReader(in))
			for s.Scan() {
				lines <- s.Text()
			}
			unread <- s.Err()
		}()
	}
	if d.Typed && !o.asJSON {
		print.say(desk.Summary)
	}
	d.Show = func(e desk.Event) {
		switch {
		case o.asJSON:
			var line strings.Builder
			encoder := json.NewEncoder(&line)
			encoder.SetEscapeHTML(false)
			_ = encoder.Encode(e) // texts cannot fail
			print.line(strings.TrimSuffix(line.String(), "\n"))
		case e.Tone == desk.Fill:
			print.painted(p.green, e.Text)
		case e.Tone == desk.Refusal:
			print.painted(p.red, e.Text)
		default:
			print.say(e.Text)
		}
	}
	if err := desk.Trade(ctx, d, lines); err != nil {
		return failed(err)
	}
	if len(unread) > 0 {
		if err := <-unread; err != nil {
			return failed(fmt.Errorf("standard input: %w; the lines from there on were not executed", err))
		}
	}
	return nil
}
