//go:build long

package endtoend

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
)

// benchObject is what programs read of a benchmark's --json.
type benchObject struct {
	Schema, Machine, Provider, Durability string
	Replicas                              int
	Figures, Floors, Peers                []struct {
		Name    string
		Params  map[string]any
		P50     int64   `json:"p50_ns"`
		P99     int64   `json:"p99_ns"`
		P999    int64   `json:"p99_9_ns"`
		Max     int64   `json:"max_ns"`
		Rate    float64 `json:"rate_per_s"`
		Samples int
	}
	Ratios map[string]float64
}

// benched runs a benchmark and reads the object that it ends with.
func benched(t *testing.T, args ...string) (o benchObject) {
	t.Helper()
	needShm(t)
	out, errs, status := "", "", 0
	// on a busy machine the benchmark's own process may be taken for dead, and lead no more
	for try := 0; try < 10; try++ {
		out, errs, status = run(t, "", append(append([]string{"bench"}, args...), "--json")...)
		if status == 0 || !strings.Contains(errs, "not the leader") && !strings.Contains(errs, "if the leader has changed") {
			break
		}
	}
	if status != 0 {
		t.Fatalf("exchange bench %s: status %d\n%s%s", strings.Join(args, " "), status, out, errs)
	}
	if err := json.Unmarshal([]byte(out), &o); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	durability := "memory"
	if at := slices.Index(args, "--durability"); at >= 0 {
		durability = args[at+1]
	}
	if o.Machine == "" || o.Provider != "shm" || o.Durability != durability || o.Replicas != 3 {
		t.Errorf("machine %q, provider %q, durability %q, %d replicas", o.Machine, o.Provider, o.Durability, o.Replicas)
	}
	for _, f := range append(append(o.Figures, o.Floors...), o.Peers...) {
		if f.P50 <= 0 || f.P99 < f.P50 || f.P999 < f.P99 || f.Max < f.P999 || f.Samples <= 0 {
			t.Errorf("no distribution: %+v", f)
		}
	}
	return o
}

// The names that others read benchmarks by.
func TestBenchReplicateObject(t *testing.T) {
	o := benched(t, "replicate", "--sizes", "64,256", "--in-flight", "1,8", "--ops", "4000")
	seen := map[string]bool{}
	for _, f := range append(o.Figures, o.Floors...) {
		seen[fmt.Sprint(f.Name, " ", f.Params["bytes"], " ", f.Params["in_flight"], " ", f.Params["replicas"], " ", f.Params["processes"])] = true
	}
	for _, want := range []string{
		"propose_to_decided 64 1 3 3", "propose_to_decided 64 8 3 3", "propose_to_decided 256 1 3 3", "propose_to_decided 256 8 3 3",
		"floor_two_peers 64 <nil> <nil> <nil>", "floor_two_peers 256 <nil> <nil> <nil>", "follower_lag <nil> <nil> <nil> <nil>",
	} {
		if !seen[want] {
			t.Errorf("no %q in %v", want, seen)
		}
	}
	if o.Schema != "exchange.bench.replicate/v1" || o.Ratios["propose_over_floor_p50"] <= 0 || o.Ratios["propose_over_floor_p50_256"] <= 0 || o.Peers == nil || len(o.Peers) > 0 {
		t.Errorf("schema %q, ratios %v, peers %v", o.Schema, o.Ratios, o.Peers)
	}
}

func TestBenchRESTObject(t *testing.T) {
	o := benched(t, "rest", "--connections", "2", "--rate", "200", "--fix", "1", "--time", "100ms")
	if o.Schema != "exchange.bench.rest/v1" || len(o.Figures) != 3 || o.Figures[1].Samples != 20 ||
		o.Ratios["fix_with_rest_over_alone_p99"] <= 0 {
		t.Errorf("%+v", o)
	}
}

// Both clusters and the baseline get the same load: a part of the rate with one request under way.
func TestBenchOrdersObject(t *testing.T) {
	o := benched(t, "orders", "--fix", "1", "--ouch", "1", "--loads", "50", "--time", "100ms")
	if len(o.Figures) != 6 || len(o.Floors) != 3 || o.Ratios["over_one_replica_p50_load_percent_50"] <= 0 {
		t.Fatalf("%+v", o)
	}
	single, three, one, echo := o.Figures[1], o.Figures[2], o.Figures[5], o.Floors[2]
	each := max(int(single.Rate/2*0.1)/2, 1)
	if single.Params["in_flight"] != 1.0 || one.Params["replicas"] != 1.0 || echo.Params["drop_copies"] != 1.0 ||
		three.Samples != 2*each || one.Samples != three.Samples || echo.Samples != three.Samples {
		t.Errorf("want %d requests on each connection: %+v", each, o)
	}
}

// Only a policy that waits for disks has the baseline that syncs. It gets every load that the echo
// server gets.
func TestBenchHasADurableBaselineOnlyWithDisks(t *testing.T) {
	for ratio, args := range map[string]string{
		"_1_1":             "fix --connections 1 --replicas 3 --in-flight 1 --orders 80",
		"_8":               "ouch --connections 3 --in-flight 1,8 --orders 240",
		"_load_percent_50": "orders --fix 1 --ouch 1 --in-flight 2 --loads 50 --time 50ms",
	} {
		for policy, syncs := range map[string]bool{"memory": false, "one-disk": true, "disk": true} {
			t.Run(strings.Fields(args)[0]+" "+policy, func(t *testing.T) {
				o := benched(t, append(strings.Fields(args), "--durability", policy)...)
				rows := map[string]int{}
				for _, f := range o.Floors {
					rows[f.Name]++
				}
				want := 0
				if syncs {
					want = rows["raw_tcp"]
				}
				if rows["raw_tcp"] == 0 || rows["raw_durable"] != want {
					t.Errorf("the baselines have the rows %v", rows)
				}
				if o.Ratios["over_raw_tcp_p50"+ratio] <= 0 || (o.Ratios["over_raw_durable_p50"+ratio] > 0) != syncs {
					t.Errorf("the ratios are %v", o.Ratios)
				}
			})
		}
	}
}

func TestBenchFailoverObject(t *testing.T) {
	o := benched(t, "failover", "--kills", "2", "--stops", "1")
	seen := map[string]int{}
	for _, f := range o.Figures {
		seen[f.Name] = f.Samples
	}
	for name, samples := range map[string]int{"kill_to_first_decision": 2, "stop_to_first_decision": 1} {
		for _, suffix := range []string{"", "_notice", "_permission", "_catchup", "_decision"} {
			if seen[name+suffix] != samples {
				t.Errorf("%s: %d samples, want %d", name+suffix, seen[name+suffix], samples)
			}
		}
	}
	if o.Schema != "exchange.bench.failover/v1" {
		t.Errorf("schema %q", o.Schema)
	}
}

func TestBenchOUCHOnManyConnections(t *testing.T) {
	o := benched(t, "ouch", "--connections", "4", "--in-flight", "8", "--orders", "2000")
	samples := map[string]int{}
	for _, f := range append(o.Figures, o.Floors...) {
		samples[fmt.Sprint(f.Name, " ", f.Params["connections"], " ", f.Params["replicas"])] = f.Samples
	}
	for _, name := range []string{"order_to_report 4 3", "order_to_report 4 1", "raw_tcp 4 <nil>"} {
		if samples[name] != 2000 {
			t.Errorf("%s: want 2000 samples, have %v", name, samples)
		}
	}
}

func TestBenchSaysWhenOrdersAreTooFew(t *testing.T) {
	_, errs, status := run(t, "", "bench", "ouch", "--connections", "4", "--in-flight", "8", "--orders", "20")
	if want := "--in-flight 8 is not reached: a connection's share of a round of orders is 5"; status != 0 || !strings.Contains(errs, want) {
		t.Errorf("status %d, want 0 and %q:\n%s", status, want, errs)
	}
}
