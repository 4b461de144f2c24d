package main

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strconv"
	"time"
)

var aeron = contestant{
	name:         "aeron",
	measures:     []string{"packed", "alone", "latency", "failover"},
	serverKey:    "threads", // see java/Node.java
	servers:      []string{"1", "2", "4"},
	idles:        []string{"backoff", "yield"},
	withoutSyncs: "4",
	failover:     setting{serverKey: "threads", server: "4", idle: "backoff"},
	timeouts:     milliseconds(25, 50, 100, 250, 1000), // each step of an election must fit, too
	system:       aeronCluster{},
}

const udp = "aeron:udp?interface=127.0.0.1"

// aeronProperties tune Aeron for one small host.
var aeronProperties = map[string]string{
	// Small buffers stay in the processor's cache, and need no page faults.
	"aeron.cluster.log.channel":       udp + "|term-length=4m",
	"aeron.cluster.consensus.channel": udp + "|term-length=64k|mtu=1408",
	"aeron.term.buffer.length":        "4m",
	"aeron.ipc.term.buffer.length":    "1m",
	"aeron.term.buffer.sparse.file":   "false",
	"aeron.counters.buffer.length":    "1m",
	// Packets are as large as those of TCP on loopback, and batches have all orders in flight.
	"aeron.mtu.length":                     "65504",
	"aeron.archive.control.mtu.length":     "1408",
	"aeron.socket.so_rcvbuf":               "2m",
	"aeron.socket.so_sndbuf":               "2m",
	"aeron.rcv.initial.window.length":      "2m",
	"aeron.cluster.ingress.fragment.limit": "1024",
	"aeron.cluster.log.fragment.limit":     "1024",

	"agrona.disable.bounds.checks":             "true",
	"org.agrona.transport.iteration.threshold": "0", // one epoll call, and not one read for each socket
}

// failoverProperties shorten an election, which has to create new channels.
func failoverProperties(timeout time.Duration) map[string]string {
	ns := func(d time.Duration) string { return fmt.Sprint(d.Nanoseconds()) }
	return map[string]string{
		"aeron.cluster.leader.heartbeat.timeout":  ns(timeout),
		"aeron.cluster.leader.heartbeat.interval": ns(timeout / 10),
		"aeron.cluster.election.timeout":          ns(timeout / 2),
		"aeron.cluster.election.status.interval":  ns(timeout / 20),
		"aeron.cluster.startup.canvass.timeout":   "5s", // must be a multiple of the timeout
		"aeron.cluster.log.channel":               udp + "|term-length=1m",
		"aeron.term.buffer.length":                "1m",
		"aeron.term.buffer.sparse.file":           "true",
		"aeron.mtu.length":                        "8192",
		"aeron.timer.interval":                    "1ms",
		"aeron.rcv.status.message.timeout":        "10ms",
		// A service would sleep for up to 16 ms before it sees the new leader's log.
		"aeron.client.idle.sleep.duration": "1ms",
		"timers.nanos":                     ns(time.Millisecond), // see java/Timers.java
	}
}

// aeronCluster is Aeron Cluster with the small book: the classes Node and Book.
type aeronCluster struct{}

// java returns the command line of a node, or of the client if the id is 0.
func (aeronCluster) java(c *cluster, id int, args ...string) []string {
	properties := maps.Clone(aeronProperties)
	if c.setting.timeout > 0 {
		maps.Copy(properties, failoverProperties(c.setting.timeout))
	}
	if c.syncs {
		properties["aeron.archive.file.sync.level"] = "1" // fdatasync
		properties["aeron.archive.catalog.file.sync.level"] = "1"
		properties["aeron.cluster.file.sync.level"] = "1"
	}
	first := c.port + 100 + 60*id // for the sockets whose ports Aeron chooses
	properties["aeron.sender.wildcard.port.range"] = fmt.Sprint(first, first+39)
	properties["aeron.receiver.wildcard.port.range"] = fmt.Sprint(first+40, first+59)
	properties["aeron.dir"] = filepath.Join(c.memory, strconv.Itoa(id))
	command := java(
		"--add-opens", "java.base/jdk.internal.misc=ALL-UNNAMED",
		"--add-opens", "java.base/java.util.zip=ALL-UNNAMED",
		"-cp", c.dir+":"+c.classPath,
	)
	for key, value := range properties {
		command = append(command, "-D"+key+"="+value)
	}
	return append(command, args...)
}

func (a aeronCluster) replica(c *cluster, id int) ([]string, error) {
	// With its old mark files, a killed node would refuse to start for 10 s.
	marks, err := filepath.Glob(filepath.Join(c.dirOf(id), "*", "*-mark*"))
	for _, mark := range marks {
		if err := os.Remove(mark); err != nil {
			return nil, err
		}
	}
	return a.java(c, id, "Node", strconv.Itoa(id-1), strconv.Itoa(c.port), c.dirOf(id), c.setting.server), err
}

func (a aeronCluster) client(c *cluster) []string {
	return a.java(c, 0, "AeronClient", strconv.Itoa(c.port))
}

func (aeronCluster) status(c *cluster, id int) (s status, err error) {
	err = c.replicas[id].ask(&s, "status")
	return s, err
}

func (aeronCluster) idle(c *cluster, how string) error {
	for _, node := range c.replicas {
		if err := node.tell("idle %s %t", how, c.warm); err != nil {
			return err
		}
	}
	return nil
}

// warmUp rests after each load, because polling threads leave the JIT compilers no processor.
func (aeronCluster) warmUp(c *cluster) error {
	for _, idle := range []string{"backoff", "backoff", "yield", "yield"} {
		if err := c.exercise(idle, min(c.time/3, 400*time.Millisecond)); err != nil {
			return err
		}
		if err := c.setIdle("rest"); err != nil {
			return err
		}
		if err := awaitCompilers(c); err != nil {
			return err
		}
	}
	return nil
}

// awaitCompilers waits for up to 1.2 s until the nodes use less than half a core.
func awaitCompilers(c *cluster) error {
	const pause = 100 * time.Millisecond
	for range 12 {
		used, err := c.processorTimeOf(func() error { return c.sleep(pause) })
		if err != nil || used < pause/2 {
			return err
		}
	}
	return nil
}
