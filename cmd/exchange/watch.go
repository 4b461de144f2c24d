package main

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"exchange/book"
	"exchange/internal/cli/login"
	"exchange/internal/cli/outfile"
	"exchange/internal/client/watch"
	"exchange/internal/cluster"
	"exchange/internal/failure"
	"exchange/internal/remote"

	"github.com/spf13/cobra"
)

// watchOptions are the flags of watch.
type watchOptions struct {
	watch.Source
	feed, glimpse, dir, config, capture string
	force, plain                        bool
	levels                              int
	secure                              login.TLS
}

func watchCommand() *cobra.Command {
	var o watchOptions
	c := &cobra.Command{
		Use: "watch SYMBOL", Short: "Show price levels and trades from the feed", Args: cobra.ExactArgs(1),
		Long: `Builds a book from the feed, from its first message or from a snapshot, and shows it. If its replica
fails, it continues at another replica with the next message. On a terminal it draws the price levels; otherwise, or
with --plain, it prints a line for each event. The drawing goes on into the next day. The lines end with the day,
unless you give --follow.

--lines receives the MoldUDP64 lines of all replicas instead of SoupBinTCP, merges them, and requests messages that were lost on all
of them. --capture saves the received data unchanged: the packets of SoupBinTCP, or with --lines each datagram after its length in
two bytes (marketdata/testdata/decode.py reads both). A capture has one day, so with --capture the command ends with the day.`,
		Example: "  exchange watch ABC\n  exchange watch ABC --plain --from-snapshot\n  exchange watch ABC --feed 127.0.0.1:9121,127.0.0.1:9122\n" +
			"  exchange watch ABC --lines --capture day.mold\n  exchange watch ABC --from-snapshot -c replica-1.toml\n" +
			"  exchange watch ABC --feed venue.example:9221 --glimpse venue.example:9241 --tls-authority venue.pem",
		RunE: func(c *cobra.Command, args []string) error { return runWatch(c.OutOrStdout(), args[0], o) },
	}
	f := c.Flags()
	f.StringVar(&o.feed, "feed", "", "SoupBinTCP addresses of the feed, HOST:PORT[,…] (default: those of the demo, or of -c)")
	f.StringVar(&o.dir, "dir", "", "directory of a demo's cluster")
	configFlag(c, &o.config)
	f.BoolVar(&o.FromSnapshot, "from-snapshot", false, "begin with a snapshot of the books, not with the day's "+
		"first message")
	f.StringVar(&o.glimpse, "glimpse", "", "addresses of the snapshot ports, HOST:PORT[,…] (default: those of the demo, or of -c); implies --from-snapshot")
	f.BoolVar(&o.Lines, "lines", false, "receive the MoldUDP64 lines of the running demo")
	f.StringVar(&o.Interface, "interface", "", "network interface to join multicast groups on, with --lines (default: the system's choice)")
	f.StringVar(&o.capture, "capture", "", "save the received data unchanged in this file")
	outfile.ForceFlag(f, &o.force)
	o.secure.Flags(c)
	f.BoolVar(&o.plain, "plain", false, "print one line for each event")
	f.BoolVar(&o.NextDays, "follow", false, "go on into the next day also with --plain, or without a terminal")
	f.IntVar(&o.levels, "levels", 10, "price levels of each side in the ladder, as many as fit")
	f.DurationVar(&o.For, "for", 0, "end after this time (default: at Ctrl-C)")
	return c
}

// feedPatience is how long no replica may serve the feed, or a snapshot.
const feedPatience = 10 * time.Second

func runWatch(out io.Writer, symbol string, o watchOptions) (err error) {
	o.GiveUpAfter = feedPatience
	if symbol, err = o.complete(symbol); err != nil {
		return err
	}
	if o.capture != "" {
		if err := outfile.Check("--capture", o.capture, o.force); err != nil {
			return err
		}
		file, bad := os.Create(o.capture)
		if bad != nil {
			return bad
		}
		buffered := bufio.NewWriter(file)
		o.Capture = buffered
		defer func() {
			if bad := errors.Join(buffered.Flush(), file.Close()); bad != nil && err == nil {
				err = fmt.Errorf("--capture: %w; the file is not complete", bad)
			}
		}()
	}
	s := newScreen(out, symbol, o.levels)
	err = o.show(s)
	if s.Closed && o.Capture != nil {
		onStandardError("the day has ended, and so has the capture in " + o.capture)
	} else if s.Closed && !o.NextDays {
		onStandardError("the day has ended; add --follow to go on into the next day")
	}
	return err
}

// show follows the feed until Ctrl-C, and draws the screen or prints the events. By default the
// events end with the day, because scripts wait for that end.
func (o *watchOptions) show(s *screen) error {
	var drawing sync.WaitGroup
	defer drawing.Wait()
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	if o.plain || !drawsOn(s.out) {
		s.Events = s.out
	} else {
		o.NextDays = o.Capture == nil
		drawing.Go(func() { s.draw(ctx) })
	}
	return failed(s.Follow(ctx, o.Source))
}

// complete reads the flags into the Source, and the cluster's description if they need it. It
// gives the instrument's feed symbol.
func (o *watchOptions) complete(symbol string) (_ string, err error) {
	o.TLS, err = o.secure.Config()
	if err != nil {
		return "", err
	}
	o.GlimpseTLS = o.TLS
	var bad error
	o.Feed, bad = addressesOf("--feed", o.feed)
	o.Glimpse, err = addressesOf("--glimpse", o.glimpse)
	if !o.NeedsCluster() && len(symbol) > book.MaxSymbol {
		bad = fmt.Errorf("%s: the feed has names of up to %d characters; give the feed_symbol that /products lists",
			symbol, book.MaxSymbol)
	}
	if !o.NeedsCluster() && o.dir+o.config != "" {
		bad = errors.New("--dir and --config have no effect with --feed, which has the addresses; leave one of them out")
	}
	if err = errors.Join(bad, err); err != nil || !o.NeedsCluster() {
		return symbol, err
	}
	if o.TLS != nil && o.Lines {
		return "", errors.New("--lines are datagrams without TLS; leave out the flags for TLS")
	}
	api := remote.NewClient()
	_, f, err := describedBy(api, o.config, o.dir, o.TLS)
	if errors.Is(err, cluster.ErrNone) && o.Feed != nil && !o.Lines {
		return "", errors.New("--from-snapshot needs the snapshot ports too; name them with --glimpse")
	} else if err != nil {
		return "", err
	}
	if err := o.Choose(f); err != nil {
		return "", err
	}
	return feedSymbol(api, f, symbol)
}

// feedSymbol returns the name that an instrument has on the feed.
func feedSymbol(api *remote.Client, f *cluster.File, symbol string) (string, error) {
	l, listed, err := f.Products(api).Find(symbol)
	known := f.Symbols()
	switch {
	case listed:
		return cmp.Or(l.FeedSymbol, symbol), nil
	case len(known) == 0 && failure.InTLS(err):
		return "", failed(fmt.Errorf("the instrument %s: %w; use -c on a replica's host, or give --tls-authority", symbol, err))
	case len(known) == 0 && err != nil:
		return "", failed(fmt.Errorf("the instrument %s: %w; is the cluster running?", symbol, err))
	case len(known) == 0:
		return "", fmt.Errorf("unknown instrument %s; see `exchange admin instrument list`", symbol)
	}
	const shown = 20
	if len(known) > shown {
		known = append(known[:shown], "…")
	}
	return "", fmt.Errorf("unknown instrument %s: there are %s", symbol,
		strings.Join(slices.DeleteFunc(known, func(s string) bool { return s == symbol }), ", "))
}
