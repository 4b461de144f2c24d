package metrics

import (
	"strings"
	"testing"

	"exchange/internal/replicaapi"

	"github.com/prometheus/client_golang/prometheus"
)

// A panic while metrics are read becomes an error of the scrape, and does not stop the replica.
func TestAFaultInTheFiguresEndsNothing(t *testing.T) {
	registry := prometheus.NewRegistry()
	registry.MustRegister(figures(func() []metric { panic("a fault") }), figures(func() []metric { return []metric{gauge("other", "Another.", 1)} }))
	families, err := registry.Gather()
	if err == nil || !strings.Contains(err.Error(), errFigures.Error()) || len(families) != 1 {
		t.Errorf("%v, %v", families, err)
	}
}

func TestMetricsTellOfTheAlarm(t *testing.T) {
	said := map[string]float64{}
	for _, m := range feedMetrics(&replicaapi.Status{FeedNumber: 77}, replicaapi.FeedStatus{Differ: []int{1}, SnapshotFault: "bad", LinePackets: 9}) {
		said[m.name] = m.value
	}
	for name, want := range map[string]float64{
		"exchange_feed_differing_replicas": 1, "exchange_feed_fault": 1, "exchange_feed_number": 77, "exchange_feed_line_packets_total": 9,
	} {
		if said[name] != want {
			t.Errorf("%s is %v, want %v", name, said[name], want)
		}
	}
	if f := (&replicaapi.FeedStatus{}); f.Alarm() {
		t.Error("an alarm for nothing")
	}
}
