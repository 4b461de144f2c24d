// Command aeron compares Aeron Cluster, the replication library and the exchange on this host,
// which must run Linux. ../README.md has the method.
//
//  1. It builds the programs into a temporary directory (build.go).
//  2. It measures latency, throughput and processor time (speed.go), and failover (failover.go).
//     Each measurement uses a cluster of three processes and a client (cluster.go, process.go).
//     contestant_*.go have the settings, and start the processes.
//  3. It prints the table (results.go).
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"
)

const usage = `Compares Aeron Cluster, the replication library and the exchange, with one client and
the same OUCH orders. It needs Linux, a JDK 17 or later, and an idle machine. Run it in this
directory. The journals go to $TMPDIR, which must be on a disk.

Examples:
  go run . --aeron aeron-all-1.52.2.jar    # all contestants
  go run .                                 # only ours
  go run . --rounds 1 --time 200ms         # a short trial
  go run . --contestants library --measure latency --syncs=false --settings 'busy.*yield$'

Exit status 1: the run or a part of it failed; 2: wrong usage.

Flags:
`

// options are the values of the flags.
type options struct {
	classPath   string
	exchange    string
	contestants []string
	measures    []string
	syncs       bool
	settings    *regexp.Regexp
	rounds      int
	time        time.Duration
	port        int
}

// comparison is one run of the program.
type comparison struct {
	options
	dir     string // holds the programs and the clusters' files
	began   time.Time
	results results
	failed  int // the number of clusters that have failed
}

func main() {
	o, err := parseFlags()
	if err != nil {
		fmt.Fprintf(os.Stderr, "%v; see --help\n", err)
		os.Exit(2)
	}
	signals := []os.Signal{os.Interrupt, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGPIPE}
	ctx, stop := signal.NotifyContext(context.Background(), signals...)
	err = compare(ctx, o)
	if ctx.Err() != nil {
		err = errors.New("interrupted")
	}
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func parseFlags() (options, error) {
	o := options{settings: regexp.MustCompile("")}
	flag.StringVar(&o.classPath, "aeron", "", "the `class path` of Aeron and Agrona; without it, Aeron does not run")
	flag.StringVar(&o.exchange, "exchange", "", "the `program` exchange (default: built from this tree)")
	listFlag(&o.contestants, "contestants", "aeron", "library", "machine", "exchange")
	listFlag(&o.measures, "measure", "latency", "packed", "alone", "failover")
	flag.BoolVar(&o.syncs, "syncs", true, "answers wait for a majority's disks")
	flag.Func("settings", "measure latency and throughput only with the settings that match this `regexp`",
		func(pattern string) (err error) {
			o.settings, err = regexp.Compile(pattern)
			return err
		})
	flag.IntVar(&o.rounds, "rounds", 3, "how often each figure is measured")
	flag.DurationVar(&o.time, "time", time.Second, "the length of one measurement")
	flag.IntVar(&o.port, "port", 27400, fmt.Sprintf("the first of %d ports of 127.0.0.1", ports))
	flag.Usage = func() {
		fmt.Fprint(flag.CommandLine.Output(), usage)
		flag.PrintDefaults()
	}
	flag.Parse()
	named := false
	flag.Visit(func(f *flag.Flag) { named = named || f.Name == "contestants" })
	switch {
	case flag.NArg() > 0:
		return o, fmt.Errorf("unexpected argument %q", flag.Arg(0))
	case o.rounds < 1:
		return o, errors.New("--rounds must be at least 1")
	case o.time < 10*time.Millisecond || o.time > 10*time.Second:
		return o, errors.New("--time must be between 10ms and 10s")
	case o.port < 1 || o.port+ports > 1<<16:
		return o, fmt.Errorf("--port must be between 1 and %d", 1<<16-ports)
	case o.classPath == "" && named && slices.Contains(o.contestants, "aeron"):
		return o, errors.New("the contestant aeron needs --aeron with its class path")
	case o.classPath == "":
		o.contestants = slices.DeleteFunc(o.contestants, func(name string) bool { return name == "aeron" })
	}
	for _, name := range o.contestants {
		if e := contestants[name]; len(o.settingsOf(e)) == 0 {
			return o, fmt.Errorf("--settings matches no setting of %s, such as %q", name, e.settings()[0])
		}
	}
	return o, nil
}

// listFlag defines a flag that chooses some of the given words. The default is all of them.
func listFlag(chosen *[]string, name string, words ...string) {
	*chosen = slices.Clone(words)
	all := strings.Join(words, ",")
	flag.Func(name, "a `list` of some of "+all+" (default: all)", func(list string) error {
		given := strings.Split(list, ",")
		for _, word := range given {
			if !slices.Contains(words, word) {
				return fmt.Errorf("%q is not one of %s", word, all)
			}
		}
		*chosen = slices.DeleteFunc(slices.Clone(words), func(w string) bool { return !slices.Contains(given, w) })
		return nil
	})
}

func compare(ctx context.Context, o options) error {
	c := &comparison{options: o, began: time.Now(), results: results{}}
	var chosen []*contestant
	for _, name := range o.contestants {
		chosen = append(chosen, contestants[name])
	}
	err := adoptOrphans()
	if err != nil {
		return err
	}
	c.dir, err = os.MkdirTemp("", "aeron-comparison-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(c.dir)
	if err := c.build(ctx); err != nil {
		return err
	}
	c.measureSpeed(ctx, chosen)
	for _, e := range chosen {
		if slices.Contains(o.measures, "failover") && slices.Contains(e.measures, "failover") {
			c.measureFailover(ctx, e)
		}
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	c.progress("done")
	c.results.print(os.Stdout, o.contestants)
	if c.failed > 0 {
		return fmt.Errorf("%d of the clusters failed; see FAILED above", c.failed)
	}
	return nil
}

func (c *comparison) progress(format string, values ...any) {
	fmt.Fprintf(os.Stderr, "%4.0f s  %s\n", time.Since(c.began).Seconds(), fmt.Sprintf(format, values...))
}
