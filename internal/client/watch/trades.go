package watch

import (
	"context"
	"strings"
	"time"

	"exchange/internal/cli/textfile"
	"exchange/marketdata/client"
	"exchange/marketdata/depth"
	"exchange/marketdata/tape"
)

// tapeLinesPerSecond bounds what the demo shows: a person reads no faster.
const tapeLinesPerSecond = 8

// Trades shows a line for each trade of the feed, up to a rate, until the context ends.
func Trades(ctx context.Context, addresses []string, show, notice func(line string)) {
	var second time.Time
	shown := 0
	soup := client.Soup{Addresses: addresses, Notice: func(n client.Notice) {
		if n.Kind == client.Disconnected && n.Err != nil && ctx.Err() == nil {
			notice("* feed: " + n.Address + " is gone; continuing at another replica")
		}
	}}
	market := client.Market{Soup: &soup, Ended: func() bool { return true }}
	market.Handle = func(number uint64, _ []byte, change *depth.Change) error {
		if !change.Traded() {
			return nil
		}
		if now := time.Now(); now.Sub(second) >= time.Second {
			second, shown = now, 0
		}
		shown++
		if shown > tapeLinesPerSecond {
			return nil
		}
		line := string(tape.AppendLine(nil, number, change))
		show(textfile.Printable(strings.TrimSuffix(line, "\n")))
		return nil
	}
	if err := market.Run(ctx); err != nil && ctx.Err() == nil {
		notice("* tape ended: " + err.Error())
	}
}
