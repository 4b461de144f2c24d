// Package demo runs a cluster on this host for people to try: with a sample market, sample traders,
// and a web page that enters orders and ends the leader.
package demo

import (
	"context"
	"slices"
	"sync"
	"time"

	"exchange/book"
	"exchange/internal/client"
	"exchange/internal/client/watch"
	"exchange/internal/cluster"
	"exchange/internal/config"
)

const (
	// clusterStartPatience bounds the wait for a cluster to take orders, startNotice is when it is
	// said that it takes long.
	clusterStartPatience = time.Minute
	startNotice          = 5 * time.Second
)

// bitcoin shows an instrument with decimals of its own: from 65,000.00, and from 0.00125 an order.
var bitcoin = client.SampleInstrument{Symbol: "BTC-USD", Decimals: book.MakeDecimals(2, 5), Price: 65_000_00, Step: 250, Size: 125}

// Demo is a cluster that takes orders.
type Demo struct {
	*cluster.Cluster
	Leader int // the first one
	page   *demoPage
}

// Start starts the cluster with the sample market, and waits until it takes orders. o.Notice must
// be set.
func Start(ctx context.Context, o cluster.Options) (*Demo, error) {
	var currency string
	o.Demo, o.APIKeys, o.Market = true, bots, func(cfg *config.Config) {
		cluster.SampleMarket(cfg)
		cfg.Participants, currency = append(cfg.Participants, bots...), cfg.Web.Quote
		cfg.Instruments = append(cfg.Instruments, config.NewInstrument(bitcoin.Symbol, "0.01", "0.00001"))
		addShortDay(cfg)
		cfg.Participants = append(cfg.Participants, pageFirm)
	}
	c, err := cluster.Start(o)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, clusterStartPatience)
	defer cancel()
	defer time.AfterFunc(startNotice, func() { o.Notice("the replicas are still starting: this machine is busy") }).Stop()
	survey, err := c.WaitServing(ctx)
	if err != nil {
		c.Stop()
		return nil, err
	}
	if err := equipBots(ctx, c, currency); err != nil && ctx.Err() == nil {
		o.Notice("a firm with an API key lacks its key or some funds: " + err.Error())
	}
	return &Demo{Cluster: c, Leader: survey.Leader, page: newDemoPage(c, c.Describe())}, nil
}

// URL is the address of the page.
func (d *Demo) URL() string { return d.page.url() }

// OperatorURL is the address of the operator's page, with the login. It is at the last replica,
// which is the last to lead, and so to be killed.
func (d *Demo) OperatorURL() string {
	f := d.Describe()
	return "http://" + f.Operator.Username + ":" + f.Operator.Password + "@" + f.Replicas[len(f.Replicas)-1].Admin + "/"
}

// Closed counts the connections that the sample traders have lost.
func (d *Demo) Closed() int { return int(d.page.tradersClosed.Load()) }

// Run serves the page and runs so many sample traders until the context ends. If trade is not nil,
// it gets a line for each trade that a person can follow, and notice gets the news of that feed.
func (d *Demo) Run(ctx context.Context, traders int, trade, notice func(string)) {
	file := d.Describe()
	traded := []client.SampleInstrument{bitcoin}
	for _, symbol := range cluster.ActiveSymbols {
		traded = append(traded, client.SampleShare(symbol))
	}
	ports := file.Addresses(cluster.Replica.FIXAddress) // each trader begins with another one
	var work sync.WaitGroup
	d.page.traders.Store(int64(traders))
	for i := range traders {
		work.Go(func() {
			client.RunSample(ctx, client.SampleOptions{
				Number: i, Instruments: traded, WithAuctions: &auctioned, Session: client.Credentials(file.FIXSessions[i]),
				Addresses: slices.Concat(ports[i%len(ports):], ports[:i%len(ports)]),
				OnDown: func(string) {
					if ctx.Err() == nil {
						d.page.tradersClosed.Add(1)
					}
				},
			})
		})
	}
	if trade != nil {
		work.Go(func() { watch.Trades(ctx, file.Addresses(cluster.Replica.ITCHAddress), trade, notice) })
	}
	work.Go(func() { d.page.serve(ctx) })
	<-ctx.Done()
	work.Wait()
}
