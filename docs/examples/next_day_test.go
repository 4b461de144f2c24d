//go:build long

package examples_test

import (
	"bufio"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"exchange/internal/cluster"
)

// The test makes one trade on each of three days. The feed examples and watch must print each
// trade once, whether or not the market closes between two days.
func TestFeedExamplesFollowIntoTheNextDay(t *testing.T) {
	if _, err := exec.LookPath("python3"); err != nil && os.Getenv("CI") == "" {
		t.Skip(err)
	}
	bin := buildExamples(t)
	exchange, dir := filepath.Join(bin, "exchange"), filepath.Join(t.TempDir(), "demo")
	waitForLine(t, command(t, exchange, "demo", "--dir", dir, "--traders", "0", "--replicas", "1"), "Ctrl-C")
	run := func(args, input string) {
		c := command(t, exchange, append(strings.Fields(args), "--dir", dir)...)
		c.Stdin = strings.NewReader(input)
		if out, err := c.Output(); err != nil {
			t.Fatalf("%s: %v\n%s", args, err, out)
		}
	}
	file, err := cluster.ReadFile(dir)
	if err != nil {
		t.Fatal(err)
	}
	r, readers := file.Replicas[0], map[*exec.Cmd]*bufio.Scanner{}
	for _, c := range []*exec.Cmd{
		command(t, filepath.Join(bin, "itch"), r.ITCH), command(t, "python3", "python/itch_client.py", r.ITCH),
		command(t, filepath.Join(bin, "websocket"), r.HTTP), command(t, "python3", "python/websocket_client.py", r.HTTP),
		command(t, exchange, "watch", "XYZ1", "--dir", dir, "--follow"),
		command(t, exchange, "watch", "XYZ1", "--dir", dir, "--follow", "--lines"),
	} {
		out, err := c.StdoutPipe()
		if err == nil {
			err = c.Start()
		}
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { c.Wait() })
		readers[c] = bufio.NewScanner(out)
	}
	trade := func(qty string) {
		run("client --sender CLIENT2", "sell XYZ1 "+qty+"@10\n")
		run("client --sender CLIENT1", "buy XYZ1 "+qty+"@10\n")
		for c, lines := range readers {
			for lines.Scan() && !strings.Contains(lines.Text(), "trade ") {
			}
			if !strings.Contains(lines.Text(), "trade "+qty) {
				t.Fatalf("%v printed %q for the trade of %s", c, lines.Text(), qty)
			}
		}
	}
	trade("11")
	run("admin new-day --id second", "")
	trade("22")
	run("admin end-day", "")
	run("admin new-day --id third", "")
	trade("33")
}
