package main

import (
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

const (
	founders = 3
	symbols  = 4

	httpPort = 9151
)

// installed is a cluster that the commands of docs/operate/deploying.md and members.md make. It has
// TLS and the durability disk, and its files have no reference data.
type installed struct {
	options
	dir    string
	hosts  []*host
	logins []login
}

// venue returns the folder that `config init` writes to.
func (c *installed) venue() string { return filepath.Join(c.dir, "venue") }

func (c *installed) start() error {
	var addresses []string
	for id := 1; id <= founders; id++ {
		addresses = append(addresses, hostAddress(id))
	}
	_, err := output(c.exchange, "config", "init", "--hosts", strings.Join(addresses, ","), "--out", c.venue())
	if err != nil {
		return err
	}
	for id := 1; id <= founders; id++ {
		if err := c.startHost(id, false); err != nil {
			return err
		}
	}
	if err := c.createMarket(); err != nil {
		return err
	}
	for id := founders + 1; id <= founders+c.gateways; id++ {
		if err := c.writeFiles(id); err != nil {
			return err
		}
		if err := c.addHost(id, true); err != nil {
			return err
		}
	}
	return nil
}

func (c *installed) startHost(id int, nonVoter bool) error {
	h := &host{id: id, dir: filepath.Join(c.dir, fmt.Sprint("host", id)), nonVoter: nonVoter}
	if err := h.install(filepath.Join(c.venue(), hostAddress(id)), c.basePort); err != nil {
		return err
	}
	if err := h.boot(c.exchange); err != nil {
		return err
	}
	c.hosts = append(c.hosts, h)
	return nil
}

// createMarket founds the market, and names the symbols and sessions as a demo does. The last two
// sessions have cancel on disconnect.
func (c *installed) createMarket() error {
	for _, h := range c.hosts {
		if !eventually(func() bool { return statusOf(c.replica(h).HTTP).answers }) {
			return fmt.Errorf("replica %d has not started in %v", h.id, waitTimeout)
		}
	}
	if _, err := c.command("found"); err != nil {
		return err
	}
	sessions := len(c.clients)
	var commands [][]string
	for n := 1; n <= symbols; n++ {
		commands = append(commands, []string{"instrument", "add", fmt.Sprint("XYZ", n), "--tick", "0.01", "--lot", "1",
			"--collar", "10%"})
	}
	for n := 1; n <= sessions; n++ {
		firm, l := fmt.Sprint("FIRM", n), login{Sender: fmt.Sprint("CLIENT", n), Password: rand.Text()}
		file := filepath.Join(c.dir, l.Sender+".password")
		if err := os.WriteFile(file, []byte(l.Password), 0o600); err != nil {
			return err
		}
		c.logins = append(c.logins, l)
		commands = append(commands, []string{"participant", "add", firm},
			[]string{"session", "add", l.Sender, "--participant", firm, "--may-reset", "--new-password-file", file,
				fmt.Sprint("--cancel-on-disconnect=", n > sessions-2)})
	}
	for _, args := range commands {
		if _, err := c.command(append([]string{"admin"}, args...)...); err != nil {
			return err
		}
	}
	return nil
}

// writeFiles writes the folder of a further host.
func (c *installed) writeFiles(id int) error {
	_, err := output(c.exchange, "config", "init", "--hosts", hostAddress(id), "--id", fmt.Sprint(id), "--out", c.venue())
	return err
}

// addHost starts a further host, and makes it a member.
func (c *installed) addHost(id int, nonVoter bool) error {
	if err := c.startHost(id, nonVoter); err != nil {
		return err
	}
	_, err := c.command("admin", "member", "add", fmt.Sprint(id), "--host", hostAddress(id),
		fmt.Sprint("--voter=", !nonVoter), "--wait", waitTimeout.String())
	return err
}

// replace follows the recipe for a lost host. That host must be off, and it loses its disk.
func (c *installed) replace(lost *host, id int) error {
	c.hosts = slices.DeleteFunc(c.hosts, func(h *host) bool { return h == lost })
	for _, dir := range []string{lost.dir, filepath.Join(c.venue(), hostAddress(lost.id))} {
		if err := os.RemoveAll(dir); err != nil {
			return err
		}
	}
	if err := c.writeFiles(id); err != nil {
		return err
	}
	if _, err := c.command("admin", "member", "remove", fmt.Sprint(lost.id), "--yes"); err != nil {
		return err
	}
	return c.addHost(id, false)
}

// stop keeps the logs. It removes the hosts' directories, so that `exchange clean` removes the
// shared memory of their journals.
func (c *installed) stop() {
	for _, h := range c.hosts {
		h.kill()
		_ = os.RemoveAll(h.dir)
	}
	clean := exec.Command(c.exchange, "clean")
	clean.Env = append(os.Environ(), "TMPDIR="+c.dir) // so that it finds nobody else's demo
	_ = clean.Run()
}

func (c *installed) describe() (*description, error) {
	d := &description{Sessions: c.logins, authority: filepath.Join(c.venue(), "authority.pem")}
	for _, h := range c.hosts {
		d.Replicas = append(d.Replicas, c.replica(h))
	}
	return d, nil
}

func (c *installed) replica(h *host) replica {
	return replica{ID: h.id, PID: int(h.pid.Load()), NonVoter: h.nonVoter, FIX: c.fixAddress(h.id),
		HTTP: fmt.Sprint("127.0.0.1:", c.port(httpPort, h.id))}
}

func (c *installed) fixAddress(id int) string {
	return fmt.Sprint(hostAddress(id), ":", c.port(fixPort, id))
}

// port returns a member's port, given that of member 1 in the manual.
func (c *installed) port(manual, id int) int { return manual - manualBase + c.basePort + id - 1 }

// command runs on the first host.
func (c *installed) command(args ...string) ([]byte, error) {
	return output(c.exchange, append(args, "-c", c.hosts[0].configFile())...)
}
