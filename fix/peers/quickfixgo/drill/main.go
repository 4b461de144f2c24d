// Command drill starts a cluster, and lets clients built on other FIX engines enter orders. It
// kills replicas many times, and then checks the results that the clients report. With --nights, it
// resets sequence numbers instead (nights.go).
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"strings"
	"time"
)

type options struct {
	exchange string
	clients  []string
	kills    int
	settle   time.Duration
	basePort int
	demo     bool
	traders  int
	haproxy  string
	gateways int
	nights   int
}

func main() {
	var o options
	flag.StringVar(&o.exchange, "exchange", "", "the exchange program")
	clients := flag.String("clients", "", "client programs, with commas between; each gets a session of its own")
	flag.IntVar(&o.kills, "kills", 50, "how often the leader is killed")
	flag.DurationVar(&o.settle, "settle", 2500*time.Millisecond, "time from a kill's new leader to the next kill")
	flag.IntVar(&o.basePort, "base-port", 9600, "of the cluster")
	flag.BoolVar(&o.demo, "demo", false, "use exchange demo, without TLS, in place of an installed cluster")
	flag.IntVar(&o.traders, "traders", 4, "the demo's own clients")
	flag.StringVar(&o.haproxy, "haproxy", "", "the manual's haproxy.cfg: the clients go through HAProxy to a demo")
	flag.IntVar(&o.gateways, "gateways", 0, "non-voters: the clients use only those, and must log on only once; "+
		"before each kill the leader hands over, and the next one is stopped")
	flag.IntVar(&o.nights, "nights", 0, "in place of kills, so many ends of session time on a demo; "+
		"the clients are pipe programs")
	flag.Parse()
	o.clients = strings.Split(*clients, ",")
	o.demo = o.demo || o.haproxy != "" || o.nights > 0
	if err := run(o); err != nil {
		fmt.Fprintln(os.Stderr, "drill:", err)
		os.Exit(1)
	}
}

func run(o options) error {
	if o.gateways > 0 && o.haproxy != "" {
		return errors.New("the manual's HAProxy knows no non-voters: leave out --gateways or --haproxy")
	}
	dir, err := os.MkdirTemp("", "fix-peers")
	if err != nil {
		return err
	}
	if err := runIn(dir, o); err != nil {
		return fmt.Errorf("%w\nthe cluster's logs are in %s", err, dir)
	}
	return os.RemoveAll(dir)
}

func runIn(dir string, o options) error {
	var c cluster = &installed{options: o, dir: dir}
	if o.demo {
		c = &demo{options: o, dir: dir}
	}
	defer c.stop()
	if err := c.start(); err != nil {
		return err
	}
	d, err := waitLeader(c, 0)
	if err != nil {
		return err
	}
	if o.nights > 0 {
		n := nights{cluster: c, dir: dir, demo: d}
		return n.run(o.clients, o.nights)
	}
	t := trading{options: o, cluster: c, dir: dir}
	return t.run(d)
}
