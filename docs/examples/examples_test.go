//go:build long

package examples_test

import (
	"bufio"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"exchange/internal/cluster"
	"exchange/internal/testprogram"
)

var program string

func TestMain(m *testing.M) { testprogram.Main(m, "exchange", &program) }

// buildExamples returns a directory with the example clients and the program.
func buildExamples(t *testing.T) string {
	bin := t.TempDir()
	if out, err := exec.Command("go", "build", "-o", bin, "./go/...").CombinedOutput(); err != nil {
		t.Fatalf("build: %v\n%s", err, out)
	}
	if err := os.Symlink(program, filepath.Join(bin, "exchange")); err != nil {
		t.Fatal(err)
	}
	return bin
}

func TestExamples(t *testing.T) {
	bin := buildExamples(t)
	t.Run("sizes are the printed ones", func(t *testing.T) { checkSizing(t, bin) })
	t.Run("pages", func(t *testing.T) { checkPages(t, bin, false) })
	t.Run("clients trade and see the trade", func(t *testing.T) { checkClients(t, bin) })
	t.Run("clients use TLS", func(t *testing.T) { checkInstalled(t, bin) })
	t.Run("killed clients book each fill", func(t *testing.T) { checkRestarts(t, bin) })
	t.Run("a killed hedger hedges once", func(t *testing.T) { checkHedger(t, bin) })
	t.Run("a maker survives", func(t *testing.T) { checkMaker(t, bin) })
	t.Run("a broker settles once", func(t *testing.T) { checkBroker(t, bin) })
	t.Run("negative decimals", func(t *testing.T) { checkNegativeDecimals(t, bin) })
	t.Run("tests in CI", func(t *testing.T) { checkTestsInCI(t, bin) })
}

// checkTestsInCI runs the two tests of docs/test/sandbox.md, and checks that the page links them.
func checkTestsInCI(t *testing.T, bin string) {
	page, err := os.ReadFile("../test/sandbox.md")
	if err != nil {
		t.Fatal(err)
	}
	for file := range testsInCI {
		if !strings.Contains(string(page), "](../examples/"+file+")") {
			t.Errorf("sandbox.md must link %s", file)
		}
	}
	runTestsInCI(t, bin)
}

// testsInCI has the command that runs each example.
var testsInCI = map[string][]string{
	"ci/orders_test.go":     {"go", "test", "-count=1", "-tags=example", "./ci"},
	"python/test_orders.py": {"python3", "-B", "python/test_orders.py"},
}

func runTestsInCI(t *testing.T, bin string) {
	t.Setenv("PATH", bin+string(os.PathListSeparator)+os.Getenv("PATH"))
	for _, args := range testsInCI {
		t.Run(args[0], func(t *testing.T) {
			if _, err := exec.LookPath(args[0]); err != nil && os.Getenv("CI") == "" {
				t.Skip(err)
			}
			if out, err := command(t, args[0], args[1:]...).Output(); err != nil {
				t.Errorf("%v: %v\n%s", args, err, out)
			}
		})
	}
}

// shortConfiguration prints the file whose sizes the manual quotes.
const shortConfiguration = "config print-defaults --short --hosts 127.0.0.1,127.0.0.2,127.0.0.3 --dir /var/lib/exchange"

func checkClients(t *testing.T, bin string) {
	exchange, dir := filepath.Join(bin, "exchange"), filepath.Join(t.TempDir(), "demo")
	// The examples do not follow a change of leader, so a busy host must not cause one.
	demo := command(t, exchange, "demo", "--dir", dir, "--traders", "0", "--heartbeat", "200ms", "--nats")
	waitForLine(t, demo, "kill -9")

	seller := command(t, exchange, "client", "--dir", dir, "--sender", "CLIENT2")
	seller.Stdin = strings.NewReader("sell XYZ1 1000@10.00\nsell XYZ2 7@20.00\nbuy XYZ2 7@20.00\n")
	if out, err := seller.Output(); err != nil {
		t.Fatalf("sell: %v\n%s", err, out)
	}
	file, err := cluster.ReadFile(dir)
	if err != nil {
		t.Fatal(err)
	}
	passwords := map[string]string{}
	for _, s := range file.FIXSessions {
		passwords[s.Sender] = s.Password
	}
	for _, a := range file.OUCH {
		passwords[a.Username] = a.Password
	}
	leader, follower := file.Replicas[file.Leader-1], file.Replicas[file.Leader%len(file.Replicas)]

	for _, language := range []string{"go", "python"} {
		t.Run(language, func(t *testing.T) {
			example := func(name string, args ...string) *exec.Cmd {
				if language == "go" {
					return command(t, filepath.Join(bin, name), args...)
				}
				return command(t, "python3", append([]string{"python/" + name + "_client.py"}, args...)...)
			}
			if _, err := exec.LookPath("python3"); err != nil && language == "python" && os.Getenv("CI") == "" {
				t.Skip(err)
			}
			for _, buyer := range []*exec.Cmd{
				example("fix", leader.FIX, passwords["CLIENT1"]),
				example("ouch", leader.OUCH, passwords["OUCH1"]),
			} {
				if out, err := buyer.Output(); err != nil || !strings.HasSuffix(string(out), "filled 100 at 10.00\n") {
					t.Fatalf("%v: %v\n%s", buyer, err, out)
				}
			}
			waitForLine(t, example("itch", follower.ITCH), "trade 100 at 10.00")
			waitForLine(t, example("websocket", follower.HTTP), "trade 100 at 10.00")
			waitForLine(t, example("itch", "XYZ2", follower.ITCH), "trade 7 at 20.00")
			waitForLine(t, example("websocket", "XYZ2", follower.HTTP), "trade 7 at 20.00")
			if language == "go" {
				waitForLine(t, example("nats", file.NATS), "trade 100 at 10.00 in XYZ1")
			}
		})
	}
}

// command prepares a program that is interrupted when the test ends, or when it hangs.
func command(t *testing.T, program string, args ...string) *exec.Cmd {
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	t.Cleanup(cancel)
	c := testprogram.Command(ctx, program, args...)
	c.Stderr = os.Stderr
	return c
}

// waitForLine starts a program, and returns when it has printed the text. The program runs on.
func waitForLine(t *testing.T, c *exec.Cmd, text string) {
	t.Helper()
	out, err := c.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	c.Stderr = c.Stdout
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Wait() })
	var printed strings.Builder
	for lines := bufio.NewScanner(out); lines.Scan(); printed.WriteString(lines.Text() + "\n") {
		if strings.Contains(lines.Text(), text) {
			return
		}
	}
	t.Fatalf("%v ended without %q:\n%s", c, text, &printed)
}
