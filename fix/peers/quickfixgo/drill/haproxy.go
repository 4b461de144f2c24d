package main

import (
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// In the manual's configuration, HAProxy and each replica have their own hosts, and all use the
// same ports. In this drill, HAProxy listens on proxyHost, and the replicas share clientHost with
// the clients.
const (
	proxyHost  = "127.0.0.2"
	clientHost = "127.0.0.1"

	manualBase = 9100
	fixPort    = 9101
	ouchPort   = 9111
	itchPort   = 9121
	webPort    = 9181
)

// balancer is a running HAProxy.
type balancer struct {
	cmd  *exec.Cmd
	base int // the base port of the cluster
}

// port maps a port in the manual's configuration to the corresponding port of the test cluster.
func (b *balancer) port(manual int) int {
	if manual == webPort {
		manual += 10 // without this, the port would collide with the demo's admin ports
	}
	return manual - manualBase + b.base
}

// address returns HAProxy's address for a port in the manual's configuration.
func (b *balancer) address(port int) string {
	return fmt.Sprint(proxyHost, ":", b.port(port))
}

// replica returns a replica's address for a port in the manual's configuration.
func (b *balancer) replica(id, port int) string {
	return fmt.Sprint(clientHost, ":", b.port(port)+id-1)
}

// startBalancer reconfigures the demo cluster for a proxy, and starts HAProxy in front of it. The
// argument manual is the path of the documented haproxy.cfg.
func startBalancer(manual string, c *demo) (*balancer, error) {
	b := &balancer{base: c.basePort}
	text, err := os.ReadFile(manual)
	if err != nil {
		return nil, err
	}
	if err := b.reconfigure(c); err != nil {
		return nil, err
	}
	config := filepath.Join(c.dir, "haproxy.cfg")
	if err := os.WriteFile(config, []byte(b.moveHere(string(text))), 0o600); err != nil {
		return nil, err
	}
	b.cmd = exec.Command("haproxy", "-db", "-f", config)
	b.cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if said, err := exec.Command("haproxy", "-c", "-dW", "-f", config).CombinedOutput(); err != nil {
		return nil, fmt.Errorf("haproxy -c: %w\n%s", err, said)
	}
	return b, b.cmd.Start()
}

func (b *balancer) stop() {
	_ = b.cmd.Process.Kill()
	_ = b.cmd.Wait()
}

var (
	manualReplica = regexp.MustCompile(`10\.0\.0\.([1-3]):(\d+)( check port \d+)?`)
	manualProxy   = regexp.MustCompile(`10\.0\.0\.9:(\d+)`)
)

// moveHere replaces the addresses in the manual's configuration with those of the test cluster. It
// changes nothing else.
func (b *balancer) moveHere(text string) string {
	text = manualReplica.ReplaceAllStringFunc(text, func(server string) string {
		m := manualReplica.FindStringSubmatch(server)
		id, _ := strconv.Atoi(m[1])
		port, _ := strconv.Atoi(m[2])
		server = b.replica(id, port)
		if m[3] != "" {
			check, _ := strconv.Atoi(strings.Fields(m[3])[2])
			server += " check port " + strings.TrimPrefix(b.replica(id, check), clientHost+":")
		}
		return server
	})
	text = manualProxy.ReplaceAllStringFunc(text, func(bind string) string {
		port, _ := strconv.Atoi(manualProxy.FindStringSubmatch(bind)[1])
		return b.address(port)
	})
	return strings.ReplaceAll(text, "10.0.0.9", proxyHost)
}

// reconfigure adds the proxy to each replica's configuration file, and restarts the replicas one at
// a time. It lets the sessions accept only the clients' address. So a successful logon proves that
// the replica uses the address in the PROXY header.
func (b *balancer) reconfigure(c *demo) error {
	d, err := waitLeader(c, 0)
	if err != nil {
		return err
	}
	for _, r := range d.Replicas {
		name := filepath.Join(c.home(), fmt.Sprintf("replica-%d.toml", r.ID))
		old, err := os.ReadFile(name)
		if err != nil {
			return err
		}
		text := strings.NewReplacer(
			"\nproxy_networks = []", "\nproxy_networks = ['"+proxyHost+"']",
			"\nnetworks = []", "\nnetworks = ['"+clientHost+"']",
		).Replace(string(old))
		for _, member := range d.Replicas {
			text = strings.Replace(text, "http_public = ''", "http_public = '"+b.replica(member.ID, webPort)+"'", 1)
		}
		if !strings.Contains(text, "\nnetworks = ['") {
			return fmt.Errorf("%s: no session has the setting networks", name)
		}
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			return err
		}
		if err := syscall.Kill(r.PID, syscall.SIGTERM); err != nil {
			return err
		}
		if err := await(b.replica(r.ID, webPort), "GET /readyz HTTP/1.0\r\n\r\n", "HTTP/1.1 200"); err != nil {
			return err
		}
		if _, err := waitLeader(c, r.PID); err != nil {
			return err
		}
	}
	return nil
}

// probe checks that the web, ITCH and OUCH ports answer through HAProxy.
func (b *balancer) probe() error {
	login := func(user string) string { return fmt.Sprintf("\x00\x2fL%-6s%-10s%10s%20d", user, "", "", 1) }
	for _, p := range []struct {
		port        int
		ask, answer string
	}{
		{webPort, "GET /products HTTP/1.0\r\n\r\n", "HTTP/1.1 200"},
		{itchPort, login("probe"), "\x00\x1fA"},
		{ouchPort, login("NOBODY"), "\x00\x02JA"},
	} {
		if err := await(b.address(p.port), p.ask, p.answer); err != nil {
			return err
		}
	}
	return nil
}

// await sends a request on new connections, again and again, until the reply begins with the
// expected answer. It returns an error after waitTimeout.
func await(address, ask, answer string) error {
	got := make([]byte, len(answer))
	for end := time.Now().Add(waitTimeout); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(clientHost)}}
		conn, err := dialer.Dial("tcp", address)
		if err != nil {
			continue
		}
		_ = conn.SetDeadline(end)
		_, _ = io.WriteString(conn, ask)
		_, _ = io.ReadFull(conn, got)
		conn.Close()
		if string(got) == answer {
			return nil
		}
	}
	return fmt.Errorf("%s answers %q, and not %q", address, got, answer)
}
