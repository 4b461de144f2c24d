package cluster

import (
	"fmt"
	"net"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"exchange/internal/replicaapi"
)

// listens tells whether a process of this host has the port of an address of this host. The id that
// a replica reports may be one of another host or container, and mean another process here.
func listens(pid int, address string) bool {
	u, err := url.Parse(replicaapi.URL(address))
	if err != nil {
		return false
	}
	at, err := net.ResolveUDPAddr("udp", u.Host)
	if err != nil {
		return false
	}
	local, err := net.ListenUDP("udp", &net.UDPAddr{IP: at.IP})
	if err != nil {
		return false
	}
	local.Close()
	if _, err := os.Stat("/proc/net/tcp"); err != nil {
		return lsofShowsPort(pid, at.Port)
	}
	return procShowsPort(pid, at.Port)
}

// procShowsPort reports whether /proc lists a socket of the process that listens at the TCP port.
func procShowsPort(pid, port int) bool {
	var sockets []string
	for _, table := range []string{"/proc/net/tcp", "/proc/net/tcp6"} {
		text, _ := os.ReadFile(table)
		for line := range strings.Lines(string(text)) {
			const listening = "0A"
			f := strings.Fields(line)
			if len(f) > 9 && f[3] == listening && strings.HasSuffix(f[1], fmt.Sprintf(":%04X", port)) {
				sockets = append(sockets, "socket:["+f[9]+"]")
			}
		}
	}
	files, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", pid))
	return slices.ContainsFunc(files, func(file string) bool {
		target, _ := os.Readlink(file)
		return slices.Contains(sockets, target)
	})
}

// lsofShowsPort is procShowsPort for systems without /proc. The program lsof is a part of macOS.
func lsofShowsPort(pid, port int) bool {
	process := strconv.Itoa(pid)
	// With -a all conditions must hold, and with -t the output has only process ids. If lsof fails,
	// it prints no id.
	out, _ := exec.Command("lsof", "-nPat", "-p", process, fmt.Sprint("-iTCP:", port), "-sTCP:LISTEN").Output()
	return strings.TrimSpace(string(out)) == process
}
