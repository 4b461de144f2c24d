// Package machine reads how much memory this host has, how much of it this process may use, and how
// much a process uses. It also measures the processor time that other programs take.
package machine

import (
	"math"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// noMemoryLimit is from where on a cgroup's limit means that there is none, bytes.
const noMemoryLimit = 1 << 50

// MemoryLimit is how many bytes the container of this process may use, 0: no bound is known. root
// is where the file systems /proc and /sys/fs/cgroup are: "/", but for tests.
func MemoryLimit(root string) int64 {
	read := func(file ...string) string {
		text, _ := os.ReadFile(path.Join(root, path.Join(file...))) // a missing file bounds nothing
		return strings.TrimSpace(string(text))
	}
	least := int64(math.MaxInt64)
	bound := func(text string) {
		if n, err := strconv.ParseInt(text, 10, 64); err == nil && n > 0 {
			least = min(least, n)
		}
	}
	for _, dir := range memoryGroups(read("proc/self/cgroup"), read("proc/self/mountinfo")) {
		// Beyond memory.high a process is not killed, but slowed down until it is of no use.
		for _, file := range []string{"memory.max", "memory.high", "memory.limit_in_bytes"} {
			bound(read(dir, file))
		}
		// Version 1 also tells the limits of groups above those that a container sees.
		bound(valueOf("hierarchical_memory_limit", read(dir, "memory.stat")))
	}
	if least >= noMemoryLimit {
		return 0
	}
	return least
}

// valueOf returns the word behind a key in a text with one key on each line.
func valueOf(key, text string) string {
	for line := range strings.Lines(text) {
		if words := strings.Fields(line); len(words) > 1 && words[0] == key {
			return words[1]
		}
	}
	return ""
}

// cgroupMount says that a group, and those below it, appear in a directory.
type cgroupMount struct {
	version    int
	group, dir string
}

// memoryGroups lists the directories of the process's cgroup and of the groups above it, each of
// which bounds its memory. The arguments are the texts of the files in /proc/self.
func memoryGroups(cgroup, mountinfo string) (dirs []string) {
	hasMemory := func(list string) bool { return slices.Contains(strings.Split(list, ","), "memory") }
	mounts := []cgroupMount{{2, "/", "/sys/fs/cgroup"}, {1, "/", "/sys/fs/cgroup/memory"}}
	for line := range strings.Lines(mountinfo) {
		before, after, _ := strings.Cut(line, " - ")
		mount, system := strings.Fields(before), strings.Fields(after)
		switch {
		case len(mount) < 5 || len(system) < 3:
		case system[0] == "cgroup2":
			mounts = append(mounts, cgroupMount{2, mount[3], mount[4]})
		case system[0] == "cgroup" && hasMemory(system[2]):
			mounts = append(mounts, cgroupMount{1, mount[3], mount[4]})
		}
	}
	for line := range strings.Lines(cgroup) {
		parts := strings.SplitN(strings.TrimSpace(line), ":", 3) // id:controllers:group
		for _, m := range mounts {
			if len(parts) != 3 || m.version == 2 && parts[1] != "" || m.version == 1 && !hasMemory(parts[1]) {
				continue
			}
			below, _ := strings.CutPrefix(parts[2]+"/", strings.TrimSuffix(m.group, "/")+"/")
			for at := path.Clean("/" + below); ; at = path.Dir(at) {
				dirs = append(dirs, path.Join(m.dir, at))
				if at == "/" {
					break
				}
			}
		}
	}
	return dirs
}

// AddressLimit is how many bytes of addresses this process may reserve (ulimit -v).
func AddressLimit() int64 {
	const unlimited = 1 << 62
	var limit syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_AS, &limit) != nil {
		return unlimited
	}
	return int64(min(limit.Cur, unlimited))
}

// Memory is how much memory the host has, bytes; 0: the system does not say. root is as for
// MemoryLimit.
func Memory(root string) int64 { return bytesIn(path.Join(root, "proc/meminfo"), "MemTotal:") }

// Resident is the memory of this process that the kernel cannot take back, bytes.
func Resident() int64 { return bytesIn("/proc/self/status", "RssAnon:", "RssShmem:") }

// Private is the memory of a process that it does not share, bytes; 0: the system does not say.
func Private(pid int) int64 { return bytesIn("/proc/"+strconv.Itoa(pid)+"/status", "RssAnon:") }

// bytesIn adds up the values of keys in a file of the kernel that counts in KiB.
func bytesIn(file string, keys ...string) (bytes int64) {
	text, _ := os.ReadFile(file)
	for _, key := range keys {
		kib, _ := strconv.ParseInt(valueOf(key, string(text)), 10, 64)
		bytes += kib << 10
	}
	return bytes
}
