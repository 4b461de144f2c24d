//go:build long

package endtoend

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sort"
	"strconv"
	"strings"
	"syscall"
	"testing"
)

// phaseSamples is for how many samples, 5 s apart, Prometheus is to see each state of the cluster.
const phaseSamples = 36

// Prometheus gets what a real cluster says before and after two of its replicas are killed. It
// raises the alerts for that, and none before. `make alerts` runs this.
func TestAlertsOfARealCluster(t *testing.T) {
	if os.Getenv("EXCHANGE_ALERTS") == "" {
		t.Skip("it needs promtool: run `make alerts`")
	}
	s := newServed(t, nil)
	s.startAll()
	leader := s.leader(0)
	s.until("all can serve, and answer each other", func() bool {
		for id := 1; id <= 3; id++ {
			all := s.scrape(id)
			one, _ := figure(all, "exchange_peer_answers", fmt.Sprint(id%3+1))
			other, _ := figure(all, "exchange_peer_answers", fmt.Sprint((id+1)%3+1))
			if ready, _ := figure(all, "exchange_ready"); ready+one+other != 3 {
				return false
			}
		}
		return true
	})
	for id := 1; id <= 3; id++ {
		_, page := s.ask(id, "/metrics")
		lint := exec.Command("promtool", "check", "metrics")
		lint.Stdin = strings.NewReader(page)
		if out, err := lint.CombinedOutput(); err != nil {
			t.Errorf("promtool check metrics of replica %d: %v\n%s", id, err, out)
		}
	}
	series := map[string][2]string{}
	s.record(series, 0)
	for id := 1; id <= 3; id++ {
		if id != leader {
			s.signal(id, syscall.SIGKILL)
			_ = s.wait(id)
		}
	}
	s.until("the last one takes no orders any more", func() bool {
		serving, _ := figure(s.scrape(leader), "exchange_serving")
		return serving == 0
	})
	s.record(series, 1)

	rules, err := filepath.Abs("../../docs/monitoring/exchange-alerts.yml")
	if err != nil {
		t.Fatal(err)
	}
	var text strings.Builder
	fmt.Fprintf(&text, "rule_files: [%q]\nevaluation_interval: 5s\ntests:\n- interval: 5s\n  input_series:\n", rules)
	var names []string
	for name := range series {
		names = append(names, name)
	}
	sort.Strings(names)
	for _, name := range names {
		var values []string
		for _, v := range series[name] {
			if v == "" {
				v = "_"
			}
			values = append(values, fmt.Sprintf("%sx%d", v, phaseSamples-1))
		}
		fmt.Fprintf(&text, "  - {series: %s, values: %q}\n", yamlText(name), strings.Join(values, " "))
	}
	before, after := 5*(phaseSamples-1), 5*(2*phaseSamples-1)
	fmt.Fprintf(&text, `  promql_expr_test:
  - {expr: 'count(ALERTS{alertstate="firing",alertname!="ExchangeDiskNearlyFull"}) or vector(0)', eval_time: %ds, exp_samples: [{labels: '{}', value: 0}]}
  - {expr: 'count(ALERTS{alertname="ExchangeNoLeader",alertstate="firing"})', eval_time: %ds, exp_samples: [{labels: '{}', value: 1}]}
  - {expr: 'count(ALERTS{alertname="ExchangeReplicaAway",alertstate="firing",peer=""})', eval_time: %ds, exp_samples: [{labels: '{}', value: 2}]}
`, before, after, after)
	file := filepath.Join(t.TempDir(), "seen.yml")
	if err := os.WriteFile(file, []byte(text.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.Command("promtool", "test", "rules", file).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

// record adds what Prometheus has of the cluster now, as the values of a phase.
func (s *served) record(series map[string][2]string, phase int) {
	s.t.Helper()
	add := func(name string, value float64) {
		both := series[name]
		both[phase] = strconv.FormatFloat(value, 'f', -1, 64)
		series[name] = both
	}
	for id := 1; id <= 3; id++ {
		scraped := fmt.Sprintf(`job="exchange",instance="%d"`, id)
		if status, _ := s.ask(id, "/metrics"); status != 200 {
			add("up{"+scraped+"}", 0)
			continue
		}
		add("up{"+scraped+"}", 1)
		for name, family := range s.scrape(id) {
			for _, m := range family.GetMetric() {
				if !strings.HasPrefix(name, "exchange_") || m.GetHistogram() != nil {
					continue
				}
				labels := scraped
				for _, l := range m.GetLabel() {
					labels += fmt.Sprintf(",%s=%q", l.GetName(), l.GetValue())
				}
				add(name+"{"+labels+"}", m.GetGauge().GetValue()+m.GetCounter().GetValue())
			}
		}
	}
}

// yamlText quotes a text for YAML.
func yamlText(s string) string { return "'" + strings.ReplaceAll(s, "'", "''") + "'" }
