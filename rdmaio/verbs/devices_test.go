//go:build verbs && linux && cgo && !fakecard

package verbs

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"exchange/rdmaio"
)

// TestTwoDevices needs the virtual machines of guest/two-guests.sh. In them, the first device rxe0
// cannot reach the other machine, and rxe1 has the machine's address. The test must run before
// TestLossOfPower powers off the second machine, so this file's name sorts before process_test.go.
func TestTwoDevices(t *testing.T) {
	if os.Getenv(stageVariable) == "" {
		t.Skip("the test needs two guests: guest/two-guests.sh runs it")
	}
	t.Run("the first device is the wrong one", func(t *testing.T) {
		p, err := Open(Config{Cluster: "c", Local: 1, Incarnation: 1, Listen: ":6995"})
		if err != nil {
			t.Fatal(err)
		}
		defer p.Close()
		if !strings.HasPrefix(p.Device(), "rxe0 ") {
			t.Fatalf("a wildcard address chooses %s", p.Device())
		}
	})
	t.Run("the address chooses the second", func(t *testing.T) {
		var log notices
		p := newPlay(t, func(c *Config) {
			c.Notice, c.TrafficClass, c.ServiceLevel, c.PartitionKey = log.add, 104, 3, 0x7fff
		})
		q := p.enter(1)
		p.grant(0, rdmaio.RemoteWrite)
		got := q.order("status", "write", 0, 0, "ff")
		if !strings.HasPrefix(got, fmt.Sprint(rdmaio.Success)) || p.owner.mem[0][0] != 0xff {
			t.Errorf("the WRITE ends with status %s", got)
		}
		if log.count("using rxe1 port 1") != 1 || log.count("because it has the address "+here) != 1 {
			t.Error("the choice is not logged")
		}
		t.Log(&log)
	})
	t.Run("a named device wins, and its failures are shown", func(t *testing.T) {
		var log notices
		p := newPlay(t, func(c *Config) { c.Notice, c.Device, c.UnreachableAfter = log.add, "rxe0", time.Second })
		startPuppet(t, p.theirs, p.ours, 2, 1, &p.owner.cfg)
		// The kernel either finds no route between the GIDs, or lets the request time out.
		p.until("the card's error is shown", func() bool {
			p.owner.do(0, rdmaio.WorkRequest{Opcode: rdmaio.Write, Local: []byte{1}})
			return log.count("GID 10.9.0.1 to GID "+there) > 0 && p.owner.ownProblemHas("rxe0 port 1")
		})
		setLink(t, "veth0", "down")
		p.until("the port is down", func() bool {
			return log.count("1 verbs: rxe0 port 1 is down") == 1 && p.owner.ownProblemHas("is down")
		})
		_, err := Open(Config{Cluster: "c", Local: 1, Incarnation: 1, Listen: "10.9.0.1:6995"})
		if !strings.Contains(fmt.Sprint(err), "rxe0 port 1 is down") {
			t.Errorf("with the address of a port that is down: %v", err)
		}
		setLink(t, "veth0", "up")
		p.until("the port is active", func() bool { return log.count("rxe0 port 1 is active again") == 1 })
		t.Log(&log)
	})
}

func setLink(t *testing.T, name, state string) {
	t.Helper()
	if out, err := exec.Command(os.Getenv("IP"), "link", "set", name, state).CombinedOutput(); err != nil {
		t.Fatalf("set %s %s: %v: %s", name, state, err, out)
	}
}
