package doctor

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"exchange/internal/config"
)

func TestDoctorWarnsOfQuotasAndIsolatedProcessors(t *testing.T) {
	const groups, isolated, status = "proc/self/cgroup", "sys/devices/system/cpu/isolated", "proc/self/status"
	type files = map[string]string
	for _, c := range []struct {
		files              files
		check, state, says string
	}{
		{files{groups: "0::/a", "sys/fs/cgroup/a/cpu.max": "max 100000"}, "CPU quota", OK, "none"},
		{files{groups: "0::/", "sys/fs/cgroup/cpu.max": "150000 100000"}, "CPU quota", Warning, "1.5 processors"},
		{files{groups: "0::/a/b", "sys/fs/cgroup/a/b/cpu.max": "400000 100000", "sys/fs/cgroup/a/cpu.max": "10000 50000"},
			"CPU quota", Warning, "0.2 processors"},
		{files{groups: "3:cpuset:/x\n2:cpu,cpuacct:/a", "sys/fs/cgroup/cpu/a/cpu.cfs_quota_us": "-1",
			"sys/fs/cgroup/cpu/a/cpu.cfs_period_us": "100000"}, "CPU quota", OK, "none"},
		{files{groups: "2:cpu,cpuacct:/a/b", "proc/self/mountinfo": "40 36 0:36 / /groups rw - cgroup cgroup rw,cpu,cpuacct",
			"groups/a/cpu.cfs_quota_us": "200000", "groups/a/cpu.cfs_period_us": "100000"}, "CPU quota", Warning, "2 processors"},
		{files{groups: "0::/", "sys/fs/cgroup/cpu.max": "200000 100000", status: "Cpus_allowed_list:\t4-5"},
			"CPU quota", OK, "covers all 2"},
		{files{groups: "0::/", "sys/fs/cgroup/cpu.max": "200000 100000", status: "Cpus_allowed_list:\t0-7"},
			"CPU quota", Warning, "2 processors"},
		{files{isolated: ""}, "isolated processors", OK, "AllowedCPUs="},
		{files{isolated: "8-15", status: "Cpus_allowed_list:\t0-7\nMems: 0"}, "isolated processors", OK, "do not run"},
		{files{isolated: "2,8-15", status: "Cpus_allowed_list:\t2,9-11\nMems: 0"}, "isolated processors", Warning, "share one"},
	} {
		root := t.TempDir()
		for name, text := range c.files {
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
		state := stateOf(t, all, c.check)
		for _, got := range all {
			if got.Name == c.check && (state != c.state || !strings.Contains(got.Found, c.says)) {
				t.Errorf("%v: got %+v, want %s with %q", c.files, got, c.state, c.says)
			}
		}
	}
}
