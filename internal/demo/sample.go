package demo

import (
	"fmt"

	"exchange/book"
	"exchange/internal/client"
	"exchange/internal/cluster"
	"exchange/internal/config"
	"exchange/internal/demo/market"
)

// bitcoin shows an instrument with decimals of its own: from 65,000.00, and from 0.00125 an order.
var bitcoin = client.SampleInstrument{Symbol: "BTC-USD", Decimals: book.MakeDecimals(2, 5), Price: 65_000_00,
	Step: 250, Size: 125}

// What each bot and the visitor begin with: of money, of each share, and of each coin.
const botMoney, botShares, botCoins = "10000000", "100000", "100"

// sampleMarket returns the market of a demo without a file, and its function that configures it.
// Its firms are two bots, whose participants no sample trader or FIX session uses.
func sampleMarket(traders int) (*market.File, func(*config.Config) market.Logons) {
	funds := map[string]any{}
	m := &market.File{Record: market.NewRecord(),
		Firms: []market.Firm{{Name: "BOT1", Funds: funds}, {Name: "BOT2", Funds: funds}}}
	return m, func(cfg *config.Config) (logons market.Logons) {
		cluster.SampleMarket(cfg)
		cfg.Participants = append(cfg.Participants, m.Firms[0].Name, m.Firms[1].Name, market.PageFirm)
		cfg.Instruments = append(cfg.Instruments, config.NewInstrument(bitcoin.Symbol, "0.01", "0.00001"))
		addShortDay(cfg)
		funds[cfg.Web.Quote] = botMoney
		for _, in := range cfg.Instruments {
			if coin, _, isPair := book.SplitPair(in.Symbol); isPair {
				funds[coin] = botCoins
			} else {
				funds[in.Symbol] = botShares
			}
		}
		traded := []client.SampleInstrument{bitcoin}
		for _, symbol := range cluster.ActiveSymbols {
			traded = append(traded, client.SampleShare(symbol))
		}
		for i := range traders {
			logons.Traders = append(logons.Traders, client.SampleOptions{Number: i, Instruments: traded,
				WithAuctions: &auctioned, Session: client.Credentials{Sender: fmt.Sprint("TRADER", i+1), Target: cluster.Target}})
		}
		return logons
	}
}
