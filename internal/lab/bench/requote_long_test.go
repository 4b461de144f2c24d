//go:build long && linux

package bench

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"exchange/internal/cluster"
	"exchange/internal/config"
	"exchange/internal/logon"
)

var requoted = flag.String("requoted", "", "the exchange program on which BenchmarkRequote measures")

// BenchmarkRequote compares the processor time of three replicas for a requote by replacements and
// by a mass quote. The two take turns, and each requote waits for the answers to the one before.
func BenchmarkRequote(b *testing.B) {
	if *requoted == "" {
		b.Skip("it needs -requoted")
	}
	const turns, requotes = 10, 100
	setup := Setup{Provider: "tcp", Durability: "disk", Serve: logon.ServeAll, Binary: *requoted}
	c, err := cluster.Start(setup.clusterOptions(3, func(c *config.Config) {
		clients{fix: 2, plain: true}.market(c)
		c.Instruments = append(c.Instruments, makerInstruments()...)
	}))
	if err != nil {
		b.Fatal(err)
	}
	defer c.Stop()
	makers := []*requoter{{fixClient: newFIXClient(fixSender(1), 0)}, {fixClient: newFIXClient(fixSender(2), 0), byMassQuote: true}}
	for _, m := range makers {
		if err := atLeader(b.Context(), c, func(file *cluster.File) error {
			_, err := m.dial(file)
			return err
		}); err != nil {
			b.Fatal(err)
		}
	}
	var used [2]float64
	for turn := range 1 + turns {
		for k, m := range makers {
			before := replicasTime(b, c)
			m.renewDeadline()
			for range requotes {
				if err := m.requote(); err != nil {
					b.Fatal(err)
				}
			}
			if turn > 0 { // The first turn warms up.
				used[k] += float64(replicasTime(b, c)-before) / 1e3 / (turns * requotes)
			}
		}
	}
	b.ReportMetric(used[0], "µs/replacements")
	b.ReportMetric(used[1], "µs/mass-quote")
	b.ReportMetric(used[1]/used[0], "ratio")
	b.ReportMetric(0, "ns/op") // hides the time
}

// requote sends the next requote, and waits for its answers.
func (r *requoter) requote() error {
	messages, due := r.appendRequote(nil)
	_, err := r.conn.Write(messages)
	for answers := 0; due > 0 && err == nil; due -= answers {
		answers, _, err = r.receive(countFIX(answersRequote))
	}
	return err
}

// replicasTime returns the processor time that all threads of the replicas have used, in ns.
func replicasTime(b *testing.B, c *cluster.Cluster) (sum int64) {
	for _, r := range c.Describe().Replicas {
		threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", r.PID))
		if len(threads) == 0 {
			b.Fatalf("replica %d has no threads", r.ID)
		}
		for _, file := range threads {
			var ns int64
			text, _ := os.ReadFile(file) // A thread may have ended.
			_, _ = fmt.Sscan(string(text), &ns)
			sum += ns
		}
	}
	return sum
}
