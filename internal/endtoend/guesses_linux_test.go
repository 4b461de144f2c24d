//go:build long

package endtoend

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"exchange/internal/cluster"
	"exchange/internal/daemon"
	"exchange/internal/testnet"
)

// hashPeersOf are the processes that hash for a replica.
func hashPeersOf(replica int) (pids []string) {
	stats, _ := filepath.Glob("/proc/[0-9]*/stat")
	for _, stat := range stats {
		text, _ := os.ReadFile(stat)
		// pid (exchange) state parent
		if fields := strings.Fields(string(text)); len(fields) > 3 && fields[3] == strconv.Itoa(replica) && hashes(fields[0]) {
			pids = append(pids, fields[0])
		}
	}
	return pids
}

func hashes(pid string) bool {
	command, _ := os.ReadFile("/proc/" + pid + "/cmdline")
	return strings.Contains(string(command), daemon.HashPeer)
}

// After a wrong password a process of its own hashes. It tells right from wrong, holds none of the
// replica's sockets, and does not outlive it, not even while it is stopped.
func TestGuessesAreHashedInAChildProcess(t *testing.T) {
	dir := startDemo(t)
	logOn := func(sender string) {
		t.Helper()
		if out, errs, status := run(t, "quit\n", "client", "--dir", dir, "--sender", sender); status != 0 {
			t.Fatalf("%s, status %d:\n%s%s", sender, status, out, errs)
		}
	}
	logOn("CLIENT1")
	survey, file := waitFor(t, dir, func(s cluster.Survey) bool { return s.Leader != 0 })
	leader := file.Replicas[survey.Leader-1].PID
	if peers := hashPeersOf(leader); len(peers) != 0 {
		t.Fatalf("without a wrong password: %v", peers)
	}
	refused(t, exitFailed, []string{"client", "--dir", dir, "--sender", "CLIENT2", "--password", "wrong", "--patience", "3s"},
		"no logon as CLIENT2")
	logOn("CLIENT2")
	peers := hashPeersOf(leader)
	if len(peers) != 1 {
		t.Fatalf("after wrong passwords: %v", peers)
	}
	files, _ := filepath.Glob("/proc/" + peers[0] + "/fd/*")
	for _, f := range files {
		if to, _ := os.Readlink(f); strings.HasPrefix(to, "socket:") || strings.Contains(to, dir) {
			t.Errorf("it holds %s", to)
		}
	}
	peer, _ := strconv.Atoi(peers[0])
	_ = syscall.Kill(peer, syscall.SIGSTOP)
	_ = syscall.Kill(leader, syscall.SIGKILL)
	defer func() {
		if hashes(peers[0]) {
			_ = syscall.Kill(peer, syscall.SIGKILL)
		}
	}()
	testnet.Until(t, func() bool { return !hashes(peers[0]) }, "it outlives its replica")
}
