package main

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"exchange/internal/cluster"
	"exchange/internal/health"
	"exchange/internal/replicaapi"
	"exchange/marketdata/itch"
)

var ansi = regexp.MustCompile(`\x1b\[[0-9;?]*[A-Za-z]`)

// The picture fits every terminal: it has no more lines than there are rows, and none is wider.
func TestLadderFitsTheTerminal(t *testing.T) {
	w := newScreen(nil, "ABC", 10)
	w.From = "127.0.0.1:9121"
	check := func(what string) {
		t.Helper()
		for _, size := range [][2]int{{80, 24}, {1, 1}, {20, 5}, {40, 8}, {80, 9}, {132, 60}} {
			picture := ansi.ReplaceAllString(string(w.frame(size[0], size[1])), "")
			lines := strings.Split(picture, "\n")
			if len(lines) > size[1] {
				t.Errorf("%s: %d lines for %d rows", what, len(lines), size[1])
			}
			for _, line := range lines {
				if len(line) > size[0] {
					t.Errorf("%s: %d letters for %d columns: %q", what, len(line), size[0], line)
				}
			}
			if size[1] >= 24 && !strings.Contains(picture, "feed from") {
				t.Errorf("%s: %s", what, picture)
			}
		}
	}
	check("nothing said")
	abc := itch.MakeSymbol("ABC")
	for _, m := range []itch.Message{
		{Type: itch.StockDirectory, Locate: 1, Stock: abc, RoundLot: 1}, {Type: itch.AddOrder, Locate: 1, Ref: 5, Side: 'B', Shares: 100, Stock: abc, Price: 99_5000},
	} {
		if _, err := w.Books.Apply(&m); err != nil {
			t.Fatal(err)
		}
	}
	check("a book")
	for _, c := range []struct{ rows, most, levels, trades int }{{23, 10, 6, 6}, {23, 3, 3, 8}, {59, 10, 10, 8}, {7, 10, 1, 1}, {1, 10, 1, 1}} {
		if levels, trades := ladderSize(c.rows, c.most); levels != c.levels || trades != c.trades {
			t.Errorf("%d rows: %d levels, %d trades", c.rows, levels, trades)
		}
	}
}

// What stands above the ladder takes its rows from it, and is cut to the terminal too.
func TestReplicasAboveTheLadder(t *testing.T) {
	status := func(id int, orders uint64) *replicaapi.Status {
		return &replicaapi.Status{ID: id, PID: 4711, Role: "follower", Incarnation: 1, AppliedIndex: 90, CommitIndex: 100, Orders: orders}
	}
	before := cluster.Survey{Survey: health.Survey{Replicas: []cluster.ReplicaStatus{{ID: 1, Status: status(1, 1000)}, {ID: 2, Status: status(2, 1000)}}}}
	now := cluster.Survey{Survey: health.Survey{Agree: true, Replicas: []cluster.ReplicaStatus{{ID: 1, Status: status(1, 1500)}, {ID: 2, Down: true, Error: "gone"}}}}
	w := newScreen(nil, "ABC", 10)
	w.above = replicaLines(before, now, 2*time.Second, false)
	for _, size := range [][2]int{{80, 24}, {1, 1}, {20, 3}, {40, 8}} {
		lines := strings.Split(ansi.ReplaceAllString(string(w.frame(size[0], size[1])), ""), "\n")
		if len(lines) > size[1] {
			t.Errorf("%d lines for %d rows", len(lines), size[1])
		}
		for _, line := range lines {
			if len(line) > size[0] {
				t.Errorf("%d letters for %d columns: %q", len(line), size[0], line)
			}
		}
	}
	picture := string(w.frame(80, 24))
	for _, want := range []string{"1        follower        10       250         0", "2        down", "no quorum: 0 of 2"} {
		if !strings.Contains(picture, want) {
			t.Errorf("no %q in\n%s", want, picture)
		}
	}
}
