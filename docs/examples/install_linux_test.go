//go:build long

package examples_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
)

// commandsBelow returns the blocks in the section with a heading, as they are printed.
func commandsBelow(t *testing.T, p page, heading string) (text string) {
	for _, b := range p.blocks {
		if strings.HasPrefix(strings.TrimLeft(p.sections[b.section], "# "), heading) {
			text += b.text
		}
	}
	if text == "" {
		t.Fatalf("there are no commands below %q", heading)
	}
	return text
}

// The manual's commands install a cluster on three empty hosts. Then they renew the certificates
// and replace a host, while a client trades. testdata/install/run.sh has the hosts and the checks.
func TestInstallationAsPrinted(t *testing.T) {
	pages := readPages(t)
	deploying := pages["docs/operate/deploying.md"]
	steps := map[string]string{
		"write":   commandsBelow(t, deploying, "Write the files"),
		"start":   commandsBelow(t, deploying, "Start the replicas"),
		"create":  commandsBelow(t, deploying, "Create the market"),
		"order":   commandsBelow(t, deploying, "Enter an order"),
		"drill":   commandsBelow(t, pages["docs/operate/maintenance.md"], "Run a drill on your cluster"),
		"renew":   commandsBelow(t, pages["docs/operate/certificates.md"], "Renew certificates"),
		"replace": commandsBelow(t, pages["docs/operate/members.md"], "Replace a host"),
	}
	installation := steps["write"] + steps["start"] + steps["create"] + steps["order"]
	lines := strings.Count(installation, "\n") - strings.Count(installation, "\\\n")
	if lines > 20 || regexp.MustCompile(`restart|openssl|&&`).MatchString(installation) {
		t.Errorf("want at most 20 single commands, no restart and no openssl; got %d:\n%s", lines, installation)
	}

	if err := exec.Command("unshare", "--mount", "--net", "sh", "-c", "ip -V && dpkg --version && curl -V").Run(); err != nil {
		t.Skipf("the hosts need root, iproute2, dpkg and curl: %v", err)
	}
	work := t.TempDir()
	for name, text := range steps {
		if err := os.WriteFile(filepath.Join(work, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	// The script is process 1 of its namespaces, so all processes and mounts end with it.
	run := command(t, "bash", "testdata/install/run.sh", program, work)
	run.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL,
		Cloneflags: syscall.CLONE_NEWPID | syscall.CLONE_NEWNET, Unshareflags: syscall.CLONE_NEWNS}
	run.Stderr = nil
	out, err := run.CombinedOutput()
	t.Logf("%s", out)
	if err != nil {
		t.Fatal(err)
	}
}
