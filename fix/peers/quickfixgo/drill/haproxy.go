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

// The manual's HAProxy has a host of its own, and each replica has one with the same ports. Here
// HAProxy has proxyHost, and the replicas share clientHost with the clients.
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
	base int // of the cluster's ports
}

// port is the cluster's port for one of the manual's.
func (b *balancer) port(manual int) int {
	if manual == webPort {
		manual += 10 // the demo has its ports admin there
	}
	return manual - manualBase + b.base
}

// address is where HAProxy serves one of the manual's ports.
func (b *balancer) address(port int) string {
	return fmt.Sprint(proxyHost, ":", b.port(port))
}

// replica is where a replica serves it.
func (b *balancer) replica(id, port int) string {
	return fmt.Sprint(clientHost, ":", b.port(port)+id-1)
}

// startBalancer prepares the demo whose cluster.json is file, and starts HAProxy before it.
func startBalancer(manual, file string, base int) (*balancer, error) {
	b := &balancer{base: base}
	text, err := os.ReadFile(manual)
	if err != nil {
		return nil, err
	}
	if err := b.reconfigure(file); err != nil {
		return nil, err
	}
	config := filepath.Join(filepath.Dir(file), "..", "haproxy.cfg")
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

// moveHere changes the addresses in the manual's configuration, and nothing else.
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

// reconfigure lists the proxy in each replica's file, and has the demo restart the replicas in
// turn. Sessions accept only the clients' address, so a logon shows that the header counts.
func (b *balancer) reconfigure(file string) error {
	d, err := waitLeader(file, 0)
	if err != nil {
		return err
	}
	for _, r := range d.Replicas {
		name := filepath.Join(filepath.Dir(file), fmt.Sprintf("replica-%d.toml", r.ID))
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
		if _, err := waitLeader(file, r.PID); err != nil {
			return err
		}
	}
	return nil
}

// probe asks for an answer on each of HAProxy's other ports.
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

// await asks until the answer begins as it should.
func await(address, ask, answer string) error {
	got := make([]byte, len(answer))
	for end := time.Now().Add(patience); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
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
