//go:build long

package examples_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"exchange/internal/bridge/natstest"
	"exchange/internal/cluster"
)

type assets struct{ Cents, Shares int64 }

// brokerBooks is the file of the example in go/broker.
type brokerBooks struct {
	Balances, Reserved map[string]assets
	Requests           map[string]bool
	Orders             map[string]struct{ Answered bool }
}

// checkBroker runs the back end of docs/venue/omnibus.md.
func checkBroker(t *testing.T, bin string) {
	t.Run("kills", func(t *testing.T) { checkBrokerKills(t, bin) })
	t.Run("repairs", func(t *testing.T) { checkBrokerRepairs(t, bin) })
}

// checkBrokerKills kills the back end nine times and the leader once, while requests are being
// served. Each run gets all earlier requests again. In the end, the customers' balances must be
// those that the exported trades give.
func checkBrokerKills(t *testing.T, bin string) {
	exchange, dir := filepath.Join(bin, "exchange"), t.TempDir()
	demo, books, key := filepath.Join(dir, "demo"), filepath.Join(dir, "books.json"), filepath.Join(dir, "key.json")
	waitForLine(t, command(t, exchange, "demo", "--dir", demo, "--traders", "0", "--heartbeat", "200ms", "--nats"), "kill -9")
	run := func(args string) []byte {
		out, err := command(t, exchange, append(strings.Fields(args), "--dir", demo)...).Output()
		must(t, err)
		return out
	}
	run("admin participant add BROKER --omnibus --without-cover")
	must(t, os.WriteFile(key, run("admin key add BROKER --max-rate 0 --json"), 0o600))
	file, err := cluster.ReadFile(demo)
	must(t, err)
	args := []string{books, key, file.NATS}
	for _, r := range file.Replicas {
		args = append(args, "http://"+r.HTTP)
	}

	const rounds, perRound = 10, 20
	requests, deposits := brokerRequests(rounds * perRound)
	for round := 1; round <= rounds; round++ {
		broker := command(t, filepath.Join(bin, "broker"), args...)
		broker.Stdin = strings.NewReader(strings.Join(requests[:round*perRound], "\n"))
		must(t, broker.Start())
		t.Cleanup(func() { _ = broker.Wait() })
		awaitBooks(t, books, func(b brokerBooks) bool { return len(b.Requests) > (round-1)*perRound })
		if round == rounds/2 {
			must(t, syscall.Kill(file.Replicas[file.Leader-1].PID, syscall.SIGKILL))
		}
		if round < rounds {
			must(t, broker.Process.Kill())
			_ = broker.Wait()
		}
	}
	awaitBooks(t, books, func(b brokerBooks) bool { return b.Orders["last"].Answered })
	var first struct {
		ID uint64 `json:"trade_id"`
	}
	natstest.Await(t, "an exported trade", func() error {
		line, _, _ := strings.Cut(string(run("trades --format jsonl --full-speed")), "\n")
		return json.Unmarshal([]byte(line), &first)
	})
	run(fmt.Sprint("admin trade cancel ", first.ID))
	run("admin cancel-orders --participant BROKER")
	b := awaitBooks(t, books, func(b brokerBooks) bool {
		maps.DeleteFunc(b.Reserved, func(_ string, a assets) bool { return a == assets{} })
		return len(b.Reserved) == 0
	})
	if _, sent := b.Orders["too-large"]; sent {
		t.Error("an order without buying power was sent")
	}
	natstest.Await(t, "exports that agree with the books", func() error {
		want := afterTrades(t, deposits, run("trades --format jsonl --full-speed"))
		accepted := strings.Count(string(run("orders --format jsonl --full-speed")), `"event":"accepted"`)
		if !maps.Equal(b.Balances, want) || maps.Equal(want, deposits) || accepted != len(b.Orders)-1 {
			return fmt.Errorf("the books have %v and %d orders, of which one was refused; the exports have %v and %d",
				b.Balances, len(b.Orders), want, accepted)
		}
		return nil
	})
}

// brokerRequests returns n lines of input, and what they deposit. The last order stays open.
func brokerRequests(n int) (lines []string, deposits map[string]assets) {
	rng, customers := rand.New(rand.NewPCG(1, 1)), []string{"ann", "bob", `=A1,"<b>"`}
	deposits = map[string]assets{}
	for i, customer := range customers {
		lines = append(lines, fmt.Sprintf("d%d deposit %s 1000 10000", i, customer))
		deposits[customer] = assets{10000_00, 1000}
	}
	lines = append(lines, "too-large buy ann 1001 10", "refused sell ann 5 0")
	for len(lines) < n-1 {
		lines = append(lines, fmt.Sprintf("o%d %s %s %d 10.0%d", len(lines), []string{"buy", "sell"}[rng.IntN(2)],
			customers[rng.IntN(len(customers))], 1+rng.IntN(9), rng.IntN(4)))
	}
	return append(lines, "last buy ann 1 9.90"), deposits
}

func awaitBooks(t *testing.T, path string, ready func(brokerBooks) bool) (b brokerBooks) {
	t.Helper()
	natstest.Await(t, "the broker's books", func() error {
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		b = brokerBooks{}
		must(t, json.Unmarshal(text, &b))
		if !ready(b) {
			return fmt.Errorf("they are %s", text)
		}
		return nil
	})
	return b
}

// afterTrades adds exported trades to the deposits.
func afterTrades(t *testing.T, deposits map[string]assets, export []byte) map[string]assets {
	all := maps.Clone(deposits)
	for line := range strings.Lines(string(export)) {
		var trade struct {
			Event, Price string
			Quantity     int64
			Buyer        string `json:"buy_account"`
			Seller       string `json:"sell_account"`
		}
		must(t, json.Unmarshal([]byte(line), &trade))
		price, err := strconv.ParseInt(strings.Replace(trade.Price, ".", "", 1), 10, 64)
		must(t, err)
		if trade.Buyer == trade.Seller {
			t.Fatalf("a customer has traded with herself: %s", line)
		}
		if trade.Event == "cancel" {
			trade.Quantity = -max(trade.Quantity, -trade.Quantity)
		}
		for customer, bought := range map[string]int64{trade.Buyer: trade.Quantity, trade.Seller: -trade.Quantity} {
			all[customer] = assets{all[customer].Cents - bought*price, all[customer].Shares + bought}
		}
	}
	return all
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
