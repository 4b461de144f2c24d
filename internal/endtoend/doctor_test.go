//go:build long

package endtoend

import (
	"encoding/json"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"exchange/internal/config"
	"exchange/internal/doctor"
	"exchange/internal/remote"
)

// stateOf gives the state of a check.
func stateOf(t *testing.T, all []doctor.Check, name string) string {
	t.Helper()
	for _, c := range all {
		if c.Name == name {
			if (c.State == doctor.OK) != (c.Advice == "") {
				t.Errorf("%+v: advice is for what is not fine", c)
			}
			return c.State
		}
	}
	t.Errorf("there is no check %q in %+v", name, all)
	return ""
}

// A taken port is a problem before the start; when the cluster runs, its replicas are compared.
func TestDoctorOfACluster(t *testing.T) {
	s := newServed(t, nil)
	diagnosed := func() (all []doctor.Check, status int) {
		t.Helper()
		out, errs, status := run(t, "", "doctor", "-c", s.file[1], "--json")
		var said struct{ Checks []doctor.Check }
		if err := json.Unmarshal([]byte(out), &said); err != nil {
			t.Fatalf("%v\n%s%s", err, out, errs)
		}
		return said.Checks, status
	}
	l, err := net.Listen("tcp", s.addresses[1])
	if err != nil {
		t.Fatal(err)
	}
	all, status := diagnosed()
	l.Close()
	if stateOf(t, all, "port http") != doctor.Problem || stateOf(t, all, "replica 2") != doctor.Warning || status != 1 {
		t.Errorf("status %d: %+v", status, all)
	}
	s.startAll()
	s.whole()
	all, _ = diagnosed()
	for _, name := range []string{"ports", "replica 2 clock", "replica 3 program", "replica 1 settings"} {
		if got := stateOf(t, all, name); got != doctor.OK {
			t.Errorf("%s is %s: %+v", name, got, all)
		}
	}
	cfg, err := config.Load(s.file[1])
	if err != nil {
		t.Fatal(err)
	}
	cfg.Provider, cfg.Dir = "shm", t.TempDir()
	for _, here := range []string{"replica-1.incarnation", "replica-3.incarnation"} {
		if err := os.WriteFile(filepath.Join(cfg.Dir, here), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	_, all = doctor.Cluster(remote.NewClient(), cfg)
	if stateOf(t, all, "replica 2 dir") != doctor.Problem || slices.ContainsFunc(all, func(c doctor.Check) bool { return c.Name == "replica 3 dir" }) {
		t.Errorf("replica 2 alone has another dir: %+v", all)
	}
	if out, _, _ := run(t, "", "doctor"); !strings.Contains(out, "vm.overcommit_memory") {
		t.Errorf("for a demo: %s", out)
	}
}
