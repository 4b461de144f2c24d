//go:build long

package endtoend

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"exchange/internal/cluster"
	"exchange/internal/lab/orderflow"
	"exchange/internal/play"
)

// booksOf returns the leader's books, order by order.
func booksOf(t *testing.T, dir string) string {
	t.Helper()
	_, f := waitFor(t, dir, func(s cluster.Survey) bool { return s.Leader != 0 })
	text, _, err := anyCluster.Books(f.Addresses(cluster.Replica.HTTPAddress)[0])
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// displayed leaves out the comments and the order references, which differ between markets.
func displayed(books string) string {
	return regexp.MustCompile(`(?m)^#.*\n| \d+$`).ReplaceAllString(books, "")
}

func TestPlay(t *testing.T) {
	dir := startDemo(t)
	files := t.TempDir()
	flow, feed, books := filepath.Join(files, "flow"), filepath.Join(files, "feed"), filepath.Join(files, "books")
	succeeds(t, "", "generate", "-o", flow, "--records", "20000", "--prefill", "300", "--depth", "20")
	replayed := decoded[orderflow.Result](t, succeeds(t, "", "replay", flow, "--json", "--feed-to", feed, "--books-to", books))
	engine, err := os.ReadFile(books)
	if err != nil {
		t.Fatal(err)
	}
	want := displayed(strings.NewReplacer("S0 ", "XYZ1 ", "S1 ", "XYZ2 ", "S2 ", "XYZ3 ", "S3 ", "XYZ4 ").Replace(string(engine)))
	all := []string{"--symbol", "XYZ1,XYZ2,XYZ3,XYZ4", "--speed", "max", "--json", "--dir", dir}

	t.Run("the trades of replay, while the leader is killed", func(t *testing.T) {
		content, err := os.ReadFile(flow)
		if err != nil {
			t.Fatal(err)
		}
		c := programCommand(append([]string{"play", "-"}, all...)...)
		var out, errs strings.Builder
		c.Stdout, c.Stderr = &out, &errs
		in, _ := c.StdinPipe()
		s, _ := waitFor(t, dir, func(s cluster.Survey) bool { return s.Leader != 0 && s.Voters() == 3 })
		if err := c.Start(); err != nil {
			t.Fatal(err)
		}
		half := len(content) / 2 // more than the pipe and the player's buffers hold
		in.Write(content[:half])
		killWhenWhole(t, dir, fmt.Sprint(s.Leader))
		in.Write(content[half:])
		in.Close()
		if c.Wait() != nil {
			t.Fatal(errs.String())
		}
		r := decoded[play.Result](t, out.String())
		if r.TradeHash != replayed.TradeHash || r.Trades != replayed.Trades || r.Volume != replayed.Volume ||
			r.Orders != replayed.Orders || r.Accepted != replayed.Accepted || r.Resting != replayed.Resting ||
			r.Gone != replayed.Rejected || r.Reconnected == 0 {
			t.Errorf("played %+v\nreplayed %+v", r, replayed)
		}
	})

	t.Run("a feed gives its displayed book", func(t *testing.T) {
		succeeds(t, "", append([]string{"play", feed, "--recorded", "S0,S1,S2,S3"}, all...)...)
		if got := displayed(booksOf(t, dir)); got != want || want == "" {
			t.Errorf("the books are\n%.500s\nand should be\n%.500s", got, want)
		}
	})

	t.Run("a user's order is filled in its turn", func(t *testing.T) {
		succeeds(t, "buy ABC 30@10.00", "client", "--dir", dir)
		const orders = "action,id,side,quantity,price\nadd,a,buy,100,10\nexecute,a,,50\nadd,b,sell,50,10\ncancel,b\nadd,c,buy,1,9.999\n"
		r := decoded[play.Result](t, succeeds(t, orders, "play", "-", "--symbol", "ABC", "--json", "--dir", dir))
		if r.Trades != 3 || r.WithOthers != 1 || r.Volume != 100 || r.Gone != 1 || r.Rejected != 1 || r.Resting != 0 {
			t.Errorf("%+v", r)
		}
	})

	t.Run("a loop begins again, until another player takes its account", func(t *testing.T) {
		file := filepath.Join(files, "loop.csv")
		if err := os.WriteFile(file, []byte("time,action,id,side,quantity,price\n1,add,a,buy,9,10\n2,execute,a,,1\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		loop, watch := programCommand("play", file, "--symbol", "DEF", "--loop", "--speed", "100", "--dir", dir),
			programCommand("watch", "DEF", "--plain", "--dir", dir)
		var said, seen lockedBuffer
		loop.Stdout, loop.Stderr, watch.Stdout = io.Discard, &said, &seen
		for _, c := range []*exec.Cmd{loop, watch} {
			if err := c.Start(); err != nil {
				t.Fatal(err)
			}
			defer c.Wait()
			defer c.Process.Kill()
		}
		seen.wait(t, "trade 1@10.00", 2)
		run(t, "", "play", file, "--symbol", "DEF", "--speed", "max", "--dir", dir)
		said.wait(t, "another program trades with the account", 1)
	})

	t.Run("mistakes", func(t *testing.T) {
		refused(t, exitCannotRun, []string{"play", flow, "--symbol", "NOPE", "--dir", dir}, "no such instrument")
		refused(t, exitCannotRun, []string{"play", flow, "--symbol", "ABC", "--from", "9:30", "--dir", dir}, "no times of day")
		refused(t, exitCannotRun, []string{"play", flow, "--symbol", "ABC", "--speed", "fast"}, "or max")
		refused(t, exitCannotRun, []string{"play", flow}, "--symbol is missing")
	})
}
