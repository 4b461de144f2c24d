package demo

import (
	"cmp"
	"context"
	"time"

	"exchange/book"
	"exchange/internal/cluster"
)

// bots are the firms that have API keys and funds. No sample trader or FIX session uses them.
var bots = []string{"BOT1", "BOT2"}

// What each of them begins with: in the market's currency, of each share, and of each coin.
const botMoney, botShares, botCoins = "10000000", "100000", "100"

// botPatience bounds the repeats: the leader may change, and in a demo that continues an operator
// may have removed a firm or an instrument.
const (
	botPatience = 5 * time.Second
	botPause    = 100 * time.Millisecond
)

// equipBots gives the bots their funds and then their keys, so that no order comes before a
// deposit. It also adds the page's key. A demo that continues books nothing again. It returns the
// first error that stays.
func equipBots(ctx context.Context, c *cluster.Cluster, currency string) (first error) {
	file, until := c.Describe(), time.Now().Add(botPatience)
	try := func(step func() error) {
		err := step()
		for ; err != nil && ctx.Err() == nil && time.Now().Before(until); err = step() {
			time.Sleep(botPause)
		}
		first = cmp.Or(first, err)
	}
	for _, key := range file.APIKeys {
		deposit := func(currency, amount string) {
			try(func() error {
				return c.Deposit(key.Participant, currency, amount, "demo-"+key.Participant+"-"+currency)
			})
		}
		deposit(currency, botMoney)
		for _, symbol := range file.Symbols() {
			if coin, _, isPair := book.SplitPair(symbol); isPair {
				deposit(coin, botCoins)
			} else {
				deposit(symbol, botShares)
			}
		}
		try(func() error { return c.AddKey(key) })
	}
	try(func() error { return c.AddKey(c.KeyOf(pageFirm)) })
	added := c.KeysAdded()
	return cmp.Or(first, added)
}
