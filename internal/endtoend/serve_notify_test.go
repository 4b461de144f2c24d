//go:build long

package endtoend

import (
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"exchange/internal/config"
)

// systemd learns when a replica runs, and before that of what keeps it from starting.
func TestServeNotifiesSystemd(t *testing.T) {
	name := filepath.Join(t.TempDir(), "notify")
	systemd, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Net: "unixgram", Name: name})
	if err != nil {
		t.Fatal(err)
	}
	defer systemd.Close()
	file, _ := replicaConfig(t, func(*config.Config) {})
	replica := programCommand("serve", "-c", file)
	replica.Env = append(os.Environ(), "NOTIFY_SOCKET="+name)
	var said lockedBuffer
	replica.Stderr = &said
	if err := replica.Start(); err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() {
		ended <- replica.Wait()
		systemd.SetReadDeadline(time.Now()) // it will say nothing more
	}()
	text := make([]byte, 100)
	n, err := systemd.Read(text)
	if err != nil || string(text[:n]) != "READY=1" {
		t.Errorf("%q, %v; the log:\n%s", text[:n], err, said.String())
	}
	_ = replica.Process.Signal(os.Interrupt)
	if err := <-ended; err != nil {
		t.Errorf("it ends with %v:\n%s", err, said.String())
	}
}
