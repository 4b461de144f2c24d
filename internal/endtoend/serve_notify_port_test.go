//go:build long

package endtoend

import (
	"net"
	"path/filepath"
	"strings"
	"testing"
)

// A replica whose replication port is in use ends without READY=1.
func TestServeIsNotReadyWithoutItsReplicationPort(t *testing.T) {
	name := &net.UnixAddr{Net: "unixgram", Name: filepath.Join(t.TempDir(), "notify")}
	systemd, err := net.ListenUnixgram(name.Net, name)
	if err != nil {
		t.Fatal(err)
	}
	defer systemd.Close()
	s := newServed(t, nil)
	port := s.cfg[1].Members[0].Replication
	taken, err := net.Listen("tcp", port)
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	t.Setenv("NOTIFY_SOCKET", name.Name)
	if _, errs, status := run(t, "", "serve", "-c", s.file[1]); status != exitCannotRun || !strings.Contains(errs, port) {
		t.Errorf("it has to end with status 2 and name %s; status %d: %s", port, status, errs)
	}
	// The replica has ended, so whatever it sent comes before this datagram.
	if _, err := systemd.WriteToUnix([]byte("nothing"), name); err != nil {
		t.Fatal(err)
	}
	text := make([]byte, 100)
	if n, err := systemd.Read(text); err != nil || string(text[:n]) != "nothing" {
		t.Errorf("systemd has received %q, %v", text[:n], err)
	}
}
