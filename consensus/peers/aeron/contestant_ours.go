package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"time"
)

var (
	library  = ourContestant("library", smallBook{}, "packed", "latency", "failover")
	machine  = ourContestant("machine", smallBook{asMachine: true}, "alone", "latency")
	exchange = ourContestant("exchange", wholeExchange{}, "packed", "latency", "failover")
)

func ourContestant(name string, s system, measures ...string) contestant {
	return contestant{
		name:         name,
		measures:     measures,
		serverKey:    "spin",
		servers:      []string{"busy", "park", "adaptive"},
		idles:        []string{"block", "yield"},
		withoutSyncs: "adaptive",
		failover:     setting{serverKey: "spin", server: "adaptive", idle: "sleep"},
		timeouts:     milliseconds(10, 25, 50, 100, 250, 1000),
		system:       s,
	}
}

// smallBook is the library with the small book: the program in the directory smallbook.
type smallBook struct {
	overTCP
	asMachine bool
}

func (s smallBook) replica(c *cluster, id int) ([]string, error) {
	return []string{
		filepath.Join(c.dir, "smallbook"),
		"-id", strconv.Itoa(id),
		"-port", strconv.Itoa(c.port),
		"-dir", c.dirOf(id),
		"-durability", s.durability(c),
		"-spin", c.setting.server,
		"-suspect-after", c.setting.timeout.String(),
		"-machine=" + strconv.FormatBool(s.asMachine),
		s.found(c, id),
	}, nil
}

// wholeExchange is `exchange serve`, with the defaults of all settings that are not named here.
type wholeExchange struct{ overTCP }

const exchangeSettings = `id = %d
dir = %q
provider = 'tcp'
durability = %q
spin = %q
timing.suspect_after = %q
gateway.serve = 'all'
instruments = [{symbol = 'ABC', tick = '0.01', lot = 1}]
participants = ['FIRM1']
ouch_accounts = [{username = 'O1', password = 'pw', participant = 'FIRM1'}]
`

func (w wholeExchange) replica(c *cluster, id int) ([]string, error) {
	suspectAfter := "off"
	if c.setting.timeout > 0 {
		suspectAfter = c.setting.timeout.String()
	}
	text := fmt.Appendf(nil, exchangeSettings, id, c.dirOf(id), w.durability(c), c.setting.server, suspectAfter)
	for member := 1; member <= replicas; member++ {
		text = fmt.Appendf(text, "[[members]]\nid = %d\n", member)
		for i, key := range []string{"ouch", "http", "replication", "fix", "itch"} {
			text = fmt.Appendf(text, "%s = '127.0.0.1:%d'\n", key, c.port+10*i+member)
		}
	}
	file := c.dirOf(id) + ".toml"
	return []string{c.exchange, "serve", "-c", file, w.found(c, id)}, os.WriteFile(file, text, 0o600)
}

// overTCP is what the library and the exchange share. A replica has OUCH at the first port plus its
// id, and HTTP ten ports higher.
type overTCP struct{}

// found returns the flag with which the first start of replica 1 bootstraps the cluster.
func (overTCP) found(c *cluster, id int) string {
	return "--found=" + strconv.FormatBool(id == 1 && c.replicas[id] == nil)
}

func (overTCP) durability(c *cluster) string {
	if c.syncs {
		return "disk"
	}
	return "memory"
}

func (overTCP) client(c *cluster) []string {
	return java("-cp", c.dir, "OuchClient", strconv.Itoa(c.port), fmt.Sprint(c.setting.timeout.Milliseconds()))
}

var statusClient = http.Client{Timeout: 2 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}

func (overTCP) status(c *cluster, id int) (status, error) {
	answer, err := statusClient.Get(fmt.Sprintf("http://127.0.0.1:%d/v1/status", c.port+10+id))
	if err != nil {
		return status{}, c.replicas[id].failure()
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		return status{}, nil
	}
	var s struct {
		Leader, Epoch, Trades int
		Voter, Serving        bool
	}
	err = json.NewDecoder(answer.Body).Decode(&s)
	ready := s.Voter && s.Serving && s.Leader != 0
	return status{Leads: s.Leader == id, Ready: ready, Elections: s.Epoch, Trades: s.Trades}, err
}

func (overTCP) idle(*cluster, string) error { return nil }

// warmUp is mainly for the client, whose code the JVM compiles meanwhile.
func (overTCP) warmUp(c *cluster) error {
	for _, idle := range c.contestant.idles {
		if err := c.exercise(idle, min(c.time/4, 250*time.Millisecond)); err != nil {
			return err
		}
	}
	return nil
}

// java returns the command line of a JVM.
func java(args ...string) []string {
	return append([]string{
		"java", "-Xms64m", "-Xmx256m", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-XX:+ErrorFileToStderr",
		"-Djava.net.preferIPv4Stack=true",
	}, args...)
}
