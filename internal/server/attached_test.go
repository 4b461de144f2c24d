package server

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"exchange/book"
)

// The longest requests arrive in a burst, with the smallest log and with ids on disk. Each is one
// command, and keeps its own fields on every way into the log.
func TestTheLongestRequestsFitTheSmallestLog(t *testing.T) {
	const orders = 60
	for _, way := range []struct {
		serve   [3]string
		gateway int
	}{{allServe, 1}, {allServe, 2}, {[3]string{"leader", "leader", "leader"}, 1}} {
		applied := map[book.CommandKind]int{}
		c := newVirtualCluster(t, way.serve, func(v *VirtualConfig) {
			v.Config.Limits.LogBytes, v.Config.Journal.IDsInMemory = 1<<16, 16
			v.Applied = func(command *book.Command, _ []book.Event) {
				if v.Config.ID == 3 {
					applied[command.Kind]++
				}
			}
		})
		a := c.logOn(way.gateway, "A", 1)
		var want []string
		for round := 1; round <= 2; round++ { // The second round repeats the ids, which are then on disk.
			for i := range orders {
				account := fmt.Sprintf("%d%03d%s", round, i, strings.Repeat("x", book.MaxFields-len("1=0000|")))
				a.send("D", fmt.Sprintf("1=%s|11=o%d|55=ABC|54=1|38=1|40=2|44=1|60=%s", account, i, a.now()))
				want = append(want, account)
			}
			a.await("35=8", round*orders)
			c.await("ids are forgotten", func() bool { return len(c.market().Forgotten()) > 0 })
		}
		if got := a.values("1"); !slices.Equal(got, want) || a.count("150=0") != orders {
			t.Errorf("%+v: %d of %d orders are accepted, with the accounts %.4q", way, a.count("150=0"), orders, got)
		}

		quote := fmt.Sprintf("117=q|301=2|296=1|302=s|304=%d|295=%[1]d", book.MaxQuoteEntries)
		for i := range book.MaxQuoteEntries {
			quote += fmt.Sprintf("|299=%0*d|55=ABC|133=%d|135=1", book.MaxQuoteEntryID, i, 10+i)
		}
		a.send("i", quote)
		a.await("297=0", 1)
		c.await("a follower has the quote", func() bool { return applied[book.MassQuote] == 1 })
		if a.count("35=b") != 1 || c.market().Quotes() != 1 || applied[book.Describe] != 0 || applied[book.QuoteEntry] != 10 {
			t.Errorf("%+v: %d answers, %d quotes, and the commands %v", way, a.count("35=b"), c.market().Quotes(), applied)
		}
	}
}
