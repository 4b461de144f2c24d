//go:build example

package orders

import (
	"log"
	"os"
	"os/exec"
	"strings"
	"testing"
)

var dir string

func exchange(input string, args ...string) (string, error) {
	c := exec.Command("exchange", append(args, "--dir", dir)...)
	c.Stdin = strings.NewReader(input)
	out, err := c.CombinedOutput()
	return string(out), err
}

func TestMain(m *testing.M) {
	dir, _ = os.MkdirTemp("", "market")
	defer os.RemoveAll(dir)
	demo := exec.Command("exchange", "demo", "--market", "certification", "--replicas", "1",
		"--dir", dir, "--for", "10m")
	demo.Stderr = os.Stderr
	if err := demo.Start(); err != nil {
		log.Panic(err)
	}
	defer demo.Wait()
	defer demo.Process.Signal(os.Interrupt)
	if out, err := exchange("", "demo", "wait"); err != nil {
		log.Panic(out)
	}
	m.Run()
}

func TestMarketOrderIsFilled(t *testing.T) {
	if out, err := exchange("", "demo", "reset"); err != nil {
		t.Fatal(out)
	}
	out, err := exchange("buy CERT 100@market", "client", "--json", "--fail-on-reject")
	if err != nil || !strings.Contains(out, `"last_quantity":"100","last_price":"110.00"`) {
		t.Fatal(err, out)
	}
}
