//go:build long

package endtoend

import (
	"crypto/tls"
	"strings"
	"testing"

	"exchange/internal/cluster"
	"exchange/internal/lab/bench"
	"exchange/internal/lab/drill"
	"exchange/rdmaio"
	"exchange/rdmaio/tcp"
)

// With --tls, each port for orders or replication shows a certificate of the cluster's authority.
func TestMeasuredPortsSpeakTLS(t *testing.T) {
	c, err := cluster.Start(cluster.Options{Replicas: 3, Gateways: 1, Provider: "tcp", TLS: true, Serve: drill.ServeAll,
		Binary: program, Market: cluster.SampleMarket})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Stop()
	if _, err := c.WaitServing(t.Context()); err != nil {
		t.Fatal(err)
	}
	for _, m := range c.Members() {
		asReplica := c.Describe().TLS.Clone()
		asReplica.ServerName = tcp.MemberName(rdmaio.NodeID(m.ID), c.Base().Cluster)
		for address, secure := range map[string]*tls.Config{m.FIX: c.Describe().TLS, m.OUCH: c.Describe().TLS, m.Replication: asReplica} {
			conn, err := tls.Dial("tcp", address, secure)
			if err != nil {
				t.Fatalf("member %d at %s: %v", m.ID, address, err)
			}
			conn.Close()
		}
	}
}

func TestMeasurementsRunWithTLS(t *testing.T) {
	const setup = " --provider tcp --tls --json"
	out := succeeds(t, "", strings.Fields("bench orders --fix 1 --ouch 1 --loads 10 --time 20ms"+setup)...)
	if r := decoded[bench.Report](t, out); !r.TLS || len(r.Figures) == 0 {
		t.Errorf("the benchmark has no figures with TLS:\n%s", out)
	}
	out = succeeds(t, "", strings.Fields("drill leader-kill --runs 1 --rate 100"+setup)...)
	if r := decoded[drill.Report](t, out); !r.TLS || r.Acknowledged == 0 || r.Turns[0].Back == 0 {
		t.Errorf("the drill has no orders with TLS, or has not seen the killed replica return:\n%s", out)
	}
}

func TestTLSIsRefusedWhereItCannotApply(t *testing.T) {
	for line, says := range map[string]string{
		"bench fix":                                   "--tls needs --provider tcp",
		"bench orders --provider shm":                 "--tls needs --provider tcp",
		"drill handover --provider shm":               "--tls needs --provider tcp",
		"bench ouch --provider tcp --ring":            "shared memory, which has no TLS",
		"bench fix --provider tcp --with-peers":       "other engines without TLS",
		"drill run handover power-cut --provider tcp": "scenario power-cut: it cannot use TLS",
	} {
		refused(t, exitCannotRun, strings.Fields(line+" --tls"), says)
	}
}
