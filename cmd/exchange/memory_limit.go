package main

import (
	"os"
	"path"
	"strconv"
	"strings"
	"syscall"
)

// memoryShare is which part of a container's memory the program uses besides its tables before it
// collects garbage at any price: the rest is for what the system keeps of its sockets and files.
const memoryShare = 0.85

// memoryLimit is how many bytes the container of this process may use, 0: no bound is known. root
// is where the file systems /proc and /sys/fs/cgroup are: "/", but for tests.
func memoryLimit(root string) int64 {
	text, err := os.ReadFile(path.Join(root, "proc/self/cgroup"))
	if err != nil {
		return 0
	}
	least := int64(0)
	look := func(file string) {
		text, err := os.ReadFile(file)
		if err != nil {
			return
		}
		if n, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64); err == nil && n < 1<<50 && (least == 0 || n < least) {
			least = n
		}
	}
	for line := range strings.Lines(string(text)) {
		parts := strings.SplitN(strings.TrimSpace(line), ":", 3)
		if len(parts) != 3 {
			continue
		}
		file, under := "memory.max", "sys/fs/cgroup"
		if parts[1] != "" { // the first version of cgroups has a directory for each kind
			if !strings.Contains(","+parts[1]+",", ",memory,") {
				continue
			}
			file, under = "memory.limit_in_bytes", "sys/fs/cgroup/memory"
		}
		// each group is bound by those above it
		for at := path.Clean("/" + parts[2]); ; at = path.Dir(at) {
			if look(path.Join(root, under, at, file)); at == "/" {
				break
			}
		}
	}
	return least
}

// addressLimit is how many bytes of addresses this process may reserve (ulimit -v).
func addressLimit() int64 {
	const unlimited = 1 << 62
	var limit syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_AS, &limit) != nil {
		return unlimited
	}
	return int64(min(limit.Cur, unlimited))
}
