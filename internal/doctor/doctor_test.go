package doctor

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"exchange/internal/config"
	"exchange/internal/remote"
	"exchange/internal/replicaapi"
)

// stateOf gives the state of a check.
func stateOf(t *testing.T, all []Check, name string) string {
	t.Helper()
	for _, c := range all {
		if c.Name == name {
			if (c.State == OK) != (c.Advice == "") {
				t.Errorf("%+v: advice is for what is not fine", c)
			}
			return c.State
		}
	}
	t.Errorf("there is no check %q in %+v", name, all)
	return ""
}

// What a host's files say decides.
func TestDoctorReadsTheHostsSettings(t *testing.T) {
	for _, host := range []struct{ overcommit, pages, governor, latency, state string }{
		{"0", "always [madvise] never", "performance", "2", OK},
		{"2", "always madvise [never]", "powersave", "900", Warning},
	} {
		root := t.TempDir()
		for name, text := range map[string]string{
			"proc/sys/vm/overcommit_memory": host.overcommit, "sys/kernel/mm/transparent_hugepage/enabled": host.pages,
			"sys/devices/system/cpu/cpu0/cpufreq/scaling_governor": host.governor, "sys/devices/system/cpu/cpu0/cpuidle/state1/latency": host.latency,
			"proc/meminfo": "MemTotal:  1000 kB\n",
		} {
			file := filepath.Join(root, name)
			if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(file, []byte(text+"\n"), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		cfg := config.Default()
		all := hostChecks(root, &cfg, false)
		overcommit := OK
		if host.overcommit == "2" {
			overcommit = Problem
		}
		for name, want := range map[string]string{
			"vm.overcommit_memory": overcommit, "large pages": host.state, "processor speed": host.state, "idle states": host.state, "memory": Warning,
		} {
			if got := stateOf(t, all, name); got != want {
				t.Errorf("%+v: %s is %s, want %s", host, name, got, want)
			}
		}
	}
}

// A replica that waits has its ports open. The operator needs its reason, and must not be told to
// start it or to free its ports.
func TestAWaitingReplicaRuns(t *testing.T) {
	const why = "this replica has died twice at entry 16"
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set(replicaapi.WaitsHeader, "1")
		http.Error(w, why, http.StatusServiceUnavailable)
	}))
	defer server.Close()
	cfg := config.Default()
	address := server.Listener.Addr().String()
	cfg.ID, cfg.Members = 1, []config.Member{{ID: 1, HTTP: address}, {ID: 2, HTTP: address}}
	running, all := Cluster(remote.NewClient(), &cfg)
	if !running || stateOf(t, all, "replica 1") != Problem || stateOf(t, all, "replica 2") != Warning {
		t.Errorf("running is %v, and the checks are %+v", running, all)
	}
	for _, c := range all {
		if text := fmt.Sprint(c); !strings.Contains(text, why) || strings.Contains(text, "start it") {
			t.Errorf("doctor says %s", text)
		}
	}
}
