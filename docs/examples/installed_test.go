//go:build long

package examples_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"exchange/internal/cluster"
	"exchange/internal/config"
)

const password = "A-PASSWORD"

// startInstalled starts a market from the files of `exchange config init`.
func startInstalled(t *testing.T) *cluster.Cluster { return startInstalledWith(t, 1) }

func startInstalledWith(t *testing.T, replicas int) *cluster.Cluster {
	c, err := cluster.Start(cluster.Options{
		Installed: true, OwnAddresses: true, Replicas: replicas, Binary: program, Provider: "tcp", Durability: "disk",
		Serve: "all", Heartbeat: 200 * time.Millisecond, Market: func(*config.Config) {},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Stop)
	file := filepath.Join(t.TempDir(), "password.txt")
	if err := os.WriteFile(file, []byte(password+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, line := range []string{
		"found", "admin instrument add XYZ1 --tick 0.01 --lot 1", "admin instrument add XYZ2 --tick 0.01 --lot 1",
		"admin participant add BUYER", "admin participant add SELLER",
		"admin session add CLIENT1 --participant BUYER --may-reset --new-password-file " + file,
		"admin session add CLIENT2 --participant SELLER --may-reset --new-password-file " + file,
		"admin account add OUCH1 --participant BUYER --new-password-file " + file,
	} {
		operator := command(t, program, append(strings.Fields(line), "-c", c.Config(1))...)
		if out, err := operator.Output(); err != nil {
			t.Fatalf("%s: %v\n%s", line, err, out)
		}
	}
	return c
}

// sell enters the given orders for the participant SELLER.
func sell(t *testing.T, c *cluster.Cluster, orders string) {
	seller := command(t, program, "client", "--sender", "CLIENT2", "--fix", c.Members()[0].FIX,
		"--tls-authority", c.Base().Replication.TLSAuthority)
	seller.Env, seller.Stdin = append(seller.Environ(), "EXCHANGE_PASSWORD="+password), strings.NewReader(orders)
	if out, err := seller.Output(); err != nil {
		t.Errorf("sell: %v\n%s", err, out)
	}
}

// checkInstalled runs the example clients over TLS, against the files of `exchange config init`.
func checkInstalled(t *testing.T, bin string) {
	if _, err := exec.LookPath("python3"); err != nil && os.Getenv("CI") == "" {
		t.Skip(err)
	}
	c := startInstalled(t)
	host, authority := c.Members()[0], c.Base().Replication.TLSAuthority
	sell(t, c, "sell XYZ1 1000@10.00\n")
	python := func(name string, args ...string) *exec.Cmd {
		return command(t, "python3", append([]string{"python/" + name + "_client.py"}, args...)...)
	}

	for _, plain := range []*exec.Cmd{
		python("fix", host.FIX, password), python("ouch", host.OUCH, password), python("itch", host.ITCHTLS),
		python("websocket", host.HTTPTLS), command(t, filepath.Join(bin, "websocket"), host.HTTPTLS),
	} {
		plain.Stderr = nil
		if out, err := plain.CombinedOutput(); err == nil || !strings.Contains(string(out), "authority.pem") {
			t.Errorf("%v must name TLS as a cause: %v\n%s", plain, err, out)
		}
	}

	for _, buyer := range []*exec.Cmd{
		python("fix", host.FIX, password, authority), python("ouch", host.OUCH, password, authority),
		command(t, filepath.Join(bin, "fix"), host.FIX, password, authority),
		command(t, filepath.Join(bin, "ouch"), host.OUCH, password, authority),
	} {
		if out, err := buyer.Output(); err != nil || !strings.HasSuffix(string(out), "filled 100 at 10.00\n") {
			t.Fatalf("%v: %v\n%s", buyer, err, out)
		}
	}
	for name, address := range map[string]string{"itch": host.ITCHTLS, "websocket": host.HTTPTLS} {
		waitForLine(t, python(name, address, authority), "trade 100 at 10.00")
		waitForLine(t, command(t, filepath.Join(bin, name), address, authority), "trade 100 at 10.00")
	}
}
