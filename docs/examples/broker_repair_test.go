//go:build long

package examples_test

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"exchange/internal/bridge/natstest"
	"exchange/internal/config"
	"exchange/internal/testprogram"
)

// brokerVenue has one replica, a NATS server, a bridge, and the back end of go/broker.
type brokerVenue struct {
	t                        *testing.T
	bin, dir                 string
	cfg                      config.Config
	nats                     *natstest.Server
	replica, bridge, backEnd *exec.Cmd
	requests                 io.Writer
	trades                   int
}

// checkBrokerRepairs takes the back end through the recipes of docs/connect/bridge.md. After
// each, its books must be exact, or it must have stopped.
func checkBrokerRepairs(t *testing.T, bin string) {
	v := newBrokerVenue(t, bin)
	js := natstest.Connect(t, v.nats.URL())
	purge := func() {
		kill(v.bridge)
		stream, err := js.Stream(t.Context(), "EXCHANGE")
		must(t, err)
		must(t, stream.Purge(t.Context()))
	}

	t.Log("a fine tick, fees, a correction and a trade cancel")
	v.startBridge()
	v.startBackEnd("EXCHANGE")
	v.tell("a deposit ann 0 1000\nb deposit bob 100 0")
	v.trade(1)
	v.run("admin trade correct 1 --price 10")
	v.expect("map[ann:{98999 1} bob:{1000.5 99}]")
	v.run("admin trade cancel 2")
	v.expectTrades(0)
	v.trade(1)

	t.Log("a refill while the back end runs, and one while it is down")
	purge()
	v.startBridge("--from-day", "all")
	v.trade(2)
	kill(v.backEnd)
	purge()
	v.startBridge("--from-day", "DAY0000001")
	v.startBackEnd("EXCHANGE")
	v.trade(3)

	t.Log("a deleted stream, and a NATS server that has lost its data")
	kill(v.bridge)
	must(t, js.DeleteStream(t.Context(), "EXCHANGE"))
	v.startBridge()
	v.trade(4)
	kill(v.bridge)
	v.nats.Kill()
	must(t, os.RemoveAll(v.nats.Store))
	v.nats.Restart()
	js = natstest.Connect(t, v.nats.URL())
	v.startBridge()
	v.trade(5)

	t.Log("a new stream that leaves out a trade cancel, and then a complete one")
	kill(v.bridge)
	v.run("admin trade cancel 3")
	v.run("admin new-day --id second")
	must(t, js.DeleteStream(t.Context(), "EXCHANGE"))
	v.awaitRecords("DAY0000002")
	v.startBridge("--from-day", "DAY0000002")
	v.expectStop()
	kill(v.bridge)
	v.startBridge("--stream", "SECOND", "--subject", "second")
	v.startBackEnd("SECOND")
	v.expectTrades(4)

	t.Log("a restore that gives up a trade")
	v.run("backup -o " + v.file("backup"))
	v.trade(5)
	kill(v.backEnd)
	kill(v.bridge)
	must(t, v.replica.Process.Signal(syscall.SIGTERM))
	must(t, v.replica.Wait())
	must(t, os.RemoveAll(v.cfg.JournalDir()))
	v.run("restore " + v.file("backup"))
	v.startReplica()
	v.run("admin participant add LATER")
	v.startBridge("--stream", "THIRD", "--subject", "third")
	v.startBackEnd("THIRD")
	v.expectStop()

	t.Log("without Last, the back end continues, and repeats nothing")
	books := v.readBooks()
	delete(books, "Last")
	text, err := json.Marshal(books)
	must(t, err)
	must(t, os.WriteFile(v.file("books.json"), text, 0o600))
	v.startBackEnd("THIRD")
	v.trade(6)
}

func newBrokerVenue(t *testing.T, bin string) *brokerVenue {
	v := &brokerVenue{t: t, bin: bin, dir: t.TempDir(), cfg: config.Default(), nats: natstest.Start(t, "")}
	c := &v.cfg
	c.ID, c.Dir, c.Provider = 1, v.file("data"), "tcp"
	c.Limits.Orders, c.Limits.ClientIDs, c.Journal.IDsInMemory = 4096, 16384, 4096
	c.Members = []config.Member{config.MemberAt("127.0.0.1", testprogram.BasePort(t, "127.0.0.1"), 1)}
	text, err := c.Encode()
	must(t, err)
	must(t, os.WriteFile(v.file("replica.toml"), text, 0o600))
	v.startReplica("--found")
	v.run("admin participant add HOUSE")
	v.run("admin participant add BROKER --omnibus")
	v.run("admin instrument add XYZ1 --tick 0.005 --lot 1 --maker-fee=-0.05% --taker-fee 0.1% --fees-to HOUSE")
	must(t, os.WriteFile(v.file("key.json"), v.run("admin key add BROKER --max-rate 0 --json"), 0o600))
	return v
}

func (v *brokerVenue) file(name string) string { return filepath.Join(v.dir, name) }

func (v *brokerVenue) exchange(args ...string) *exec.Cmd {
	c := command(v.t, filepath.Join(v.bin, "exchange"), append(args, "-c", v.file("replica.toml"))...)
	c.Stderr = v.t.Output()
	return c
}

func (v *brokerVenue) run(args string) []byte {
	v.t.Helper()
	out, err := v.exchange(strings.Fields(args)...).Output()
	must(v.t, err)
	return out
}

func (v *brokerVenue) start(c *exec.Cmd) *exec.Cmd {
	must(v.t, c.Start())
	v.t.Cleanup(func() { kill(c) })
	return c
}

func kill(c *exec.Cmd) {
	_ = c.Process.Kill()
	_ = c.Wait()
}

func (v *brokerVenue) startReplica(flags ...string) {
	v.replica = v.start(v.exchange(append([]string{"serve"}, flags...)...))
	natstest.Await(v.t, "an open market", func() error { return v.exchange("admin", "resume").Run() })
}

func (v *brokerVenue) awaitRecords(day string) {
	natstest.Await(v.t, "the day on disk", func() error { return v.exchange("trades", "--day", day).Run() })
}

func (v *brokerVenue) startBridge(flags ...string) {
	v.bridge = v.start(v.exchange(append([]string{"bridge", "nats", "--nats", v.nats.URL()}, flags...)...))
}

func (v *brokerVenue) startBackEnd(stream string) {
	c := command(v.t, filepath.Join(v.bin, "broker"), v.file("books.json"), v.file("key.json"), v.nats.URL(),
		"http://"+v.cfg.Members[0].HTTP)
	c.Env = append(c.Environ(), "NATS_STREAM="+stream)
	c.Stdout, c.Stderr = v.t.Output(), new(strings.Builder)
	var err error
	v.requests, err = c.StdinPipe()
	must(v.t, err)
	v.t.Cleanup(func() { v.t.Log(c.Stderr) })
	v.backEnd = v.start(c)
}

func (v *brokerVenue) tell(lines string) {
	_, err := fmt.Fprintln(v.requests, lines)
	must(v.t, err)
}

// trade lets Ann buy a share from Bob at 9.995, and waits for books with so many trades in all.
func (v *brokerVenue) trade(total int) {
	v.t.Helper()
	v.trades++
	v.tell(fmt.Sprintf("s%d sell bob 1 9.995\nb%[1]d buy ann 1 10", v.trades))
	v.expectTrades(total)
}

// expectTrades counts a fee of 1 cent for each trade, and a rebate of 0.49 cents.
func (v *brokerVenue) expectTrades(n int) {
	v.t.Helper()
	v.expect(fmt.Sprintf("map[ann:{%v %d} bob:{%v %d}]", 100000-1000.5*float64(n), n, float64(99999*n)/100, 100-n))
}

// expect waits for the customers' cents and shares.
func (v *brokerVenue) expect(want string) {
	v.t.Helper()
	natstest.Await(v.t, want, func() error {
		var balances map[string]struct{ Cents, Shares json.Number }
		if err := json.Unmarshal(v.readBooks()["Balances"], &balances); err != nil || fmt.Sprint(balances) != want {
			return fmt.Errorf("the balances are %v", balances)
		}
		return nil
	})
}

// readBooks returns nil until the back end has written its file.
func (v *brokerVenue) readBooks() (books map[string]json.RawMessage) {
	if text, err := os.ReadFile(v.file("books.json")); err == nil {
		must(v.t, json.Unmarshal(text, &books))
	}
	return books
}

func (v *brokerVenue) expectStop() {
	v.t.Helper()
	if err := v.backEnd.Wait(); err == nil || !strings.Contains(fmt.Sprint(v.backEnd.Stderr), "does not continue from") {
		v.t.Fatalf("the back end has ended with %v", err)
	}
}
