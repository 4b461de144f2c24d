//go:build long

package examples_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"exchange/internal/cluster"
)

// checkNegativeDecimals lists XYZ1 anew, with prices in hundreds and quantities in thousands. Both
// ITCH clients must print its trade. Before that, they must print an auction's trade between two
// cents, and its cancel.
func checkNegativeDecimals(t *testing.T, bin string) {
	exchange, dir := filepath.Join(bin, "exchange"), filepath.Join(t.TempDir(), "demo")
	waitForLine(t, command(t, exchange, "demo", "--dir", dir, "--traders", "0", "--heartbeat", "200ms"), "kill -9")
	run := func(args, input string) {
		c := command(t, exchange, append(strings.Fields(args), "--dir", dir)...)
		c.Stdin = strings.NewReader(input)
		if out, err := c.Output(); err != nil {
			t.Fatalf("%s: %v\n%s", args, err, out)
		}
	}
	run("admin instrument change XYZ1 --tick 0.005", "")
	run("admin phase XYZ1 call", "")
	run("client --sender CLIENT2", "sell XYZ1 7@9.995\n")
	run("client --sender CLIENT1", "buy XYZ1 7@9.995\n")
	run("admin phase XYZ1 continuous", "")
	run("admin trade cancel 1", "")
	run("admin instrument remove XYZ1 --yes", "")
	run("admin instrument add XYZ1 --tick 100 --lot 1000 --price-decimals=-2 --quantity-decimals=-3", "")
	run("client --sender CLIENT2", "sell XYZ1 2000@300\n")
	run("client --sender CLIENT1", "buy XYZ1 2000@300\n")
	file, err := cluster.ReadFile(dir)
	if err != nil {
		t.Fatal(err)
	}
	expect := func(program string, args ...string) {
		for _, want := range []string{"trade 7 at 9.995", "cancelled: the trade", "trade 2000 at 300"} {
			waitForLine(t, command(t, program, append(args, file.Replicas[0].ITCH)...), want)
		}
	}
	expect(filepath.Join(bin, "itch"))
	if _, err := exec.LookPath("python3"); err != nil && os.Getenv("CI") == "" {
		t.Skip(err)
	}
	expect("python3", "python/itch_client.py")
}
