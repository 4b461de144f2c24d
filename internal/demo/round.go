package demo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"exchange/internal/client"
	"exchange/internal/client/watch"
	"exchange/internal/cluster"
	"exchange/internal/demo/counterparty"
	"exchange/internal/demo/market"
	"exchange/internal/play"
	"exchange/internal/reference"
)

const (
	// clusterStartPatience bounds the wait for a cluster to take orders, startNotice is when it is
	// said that it takes long.
	clusterStartPatience = time.Minute
	startNotice          = 5 * time.Second
)

// round is one market. It opens in steps, one at a time, so that every round has the same book
// with the same ids when it is ready:
//
//  1. a market that continues takes the edits of the file;
//  2. the firms get their funds and keys;
//  3. each counterparty enters its resting orders;
//  4. each flow plays what is due at its start;
//  5. the actions at 0s are done;
//  6. the handouts are written, and the replicas let the waiting clients in.
//
// Then begin lets the time run: for the flows, the sample traders and the other actions.
type round struct {
	*Demo
	cluster *cluster.Cluster
	file    cluster.File
	ctx     context.Context
	cancel  context.CancelFunc
	work    sync.WaitGroup
	begun   chan struct{}

	// wanted is the file's reference data, and opening the market's state after step 1.
	wanted  *reference.Data
	opening *state
	// gone has the firms of the file that an operator has removed in an earlier demo.
	gone map[string]bool
	// publishing guards the record once the round has begun.
	publishing sync.Mutex
}

// open makes the round of the present cluster, and returns its first leader when it is ready.
func (d *Demo) open() (leader int, err error) {
	r := &round{Demo: d, cluster: d.Cluster(), begun: make(chan struct{}), gone: map[string]bool{}}
	r.ctx, r.cancel = context.WithCancel(d.ctx)
	d.round = r
	if leader, err = r.awaitCluster(); err != nil {
		return 0, err
	}
	r.file = r.cluster.Describe()
	for _, step := range []func() error{r.followFile, r.equipFirms, r.fundVisitor, r.checkRanking, r.openCounterparties,
		r.openFlows, r.doOpeningActions, r.startNATS, r.publishLogins, r.cluster.Open} {
		if err := cmp.Or(step(), r.ctx.Err()); err != nil {
			return 0, err
		}
	}
	return leader, nil
}

func (r *round) awaitCluster() (leader int, err error) {
	ctx, cancel := context.WithTimeout(r.ctx, clusterStartPatience)
	defer cancel()
	defer time.AfterFunc(startNotice, func() {
		r.options.Notice("the replicas are still starting: this machine is busy")
	}).Stop()
	survey, err := r.cluster.WaitServing(ctx)
	return survey.Leader, err
}

// account returns the options of a session with one of the demo's own OUCH accounts.
func (r *round) account(name string) client.Options {
	at := slices.IndexFunc(r.file.OUCH, func(a cluster.Account) bool { return a.Username == name })
	return client.Options{Credentials: client.Credentials{Username: name, Password: r.file.OUCH[at].Password},
		Addresses: r.file.Addresses(cluster.Replica.OUCHAddress)}
}

// canTrade reports whether one of the demo's own clients still has its account and its instrument.
// If an operator has taken one of them away, it tells the user.
func (r *round) canTrade(client, account, symbol string) bool {
	if r.opening.hasInstrument(symbol) && r.opening.hasLogin(r.wanted.Entry(market.AccountKey(account))) {
		return true
	}
	r.options.Notice(fmt.Sprintf("the %s of %s does not run, because an operator has removed the instrument, or "+
		"revoked the account %s; exchange demo reset brings both back", client, symbol, account))
	return false
}

func (r *round) openCounterparties() error {
	for i, c := range r.market.Counterparties {
		if !r.canTrade("counterparty", r.logons.Counterparties[i], c.Symbol) {
			continue
		}
		opened := make(chan struct{})
		r.work.Go(func() {
			counterparty.Run(r.ctx, counterparty.Options{Instrument: c.Instrument, Opened: func() { close(opened) },
				Session: r.account(r.logons.Counterparties[i]), Feed: r.file.Addresses(cluster.Replica.ITCHAddress)})
		})
		select {
		case <-opened:
		case <-r.ctx.Done():
		case <-time.After(clusterStartPatience):
			return fmt.Errorf("the counterparty of %s cannot log in; see the replicas' logs in %s", c.Symbol, r.cluster.Dir())
		}
	}
	return nil
}

func (r *round) openFlows() error {
	for i := range r.market.Flows {
		if !r.canTrade("flow", r.logons.Flows[i], r.market.Flows[i].Symbol) {
			continue
		}
		opened := make(chan error, 1)
		r.work.Go(func() { r.play(i, opened) })
		if err := <-opened; err != nil {
			return fmt.Errorf("the flow of %s: %w", r.market.Flows[i].Symbol, err)
		}
	}
	return nil
}

// play runs a flow. opened gets one value: nil, or the error that has come before the opening.
func (r *round) play(index int, opened chan<- error) {
	spec := &r.market.Flows[index]
	notice := func(text string) { r.options.Notice("the flow of " + spec.Symbol + ": " + text) }
	flow, err := spec.Open(r.flowSeed(index), notice)
	if err != nil {
		opened <- err
		return
	}
	defer flow.Close()
	err = r.addPlayerKey(spec)
	if err != nil {
		opened <- fmt.Errorf("the key for its backstops: %w", err)
		return
	}
	keeper := &backstopKeeper{client: r.playerClient(), symbol: spec.Symbol, listedID: spec.ProductID(),
		decimals: spec.Decimals()}
	defer keeper.client.HTTP.CloseIdleConnections()
	isOpen := false
	// A flow whose orders are refused would otherwise leave a market empty without a word.
	var warned sync.Map
	warn := func(result play.Result) {
		for _, reason := range result.LastingReasons() {
			if _, before := warned.LoadOrStore(reason, true); !before {
				notice("orders are rejected: " + reason)
			}
		}
	}
	result, err := play.Run(r.ctx, flow, play.Options{Session: r.account(r.logons.Flows[index]), Speed: spec.Pace,
		Loop: spec.Loop, Progress: func(p play.Progress) { warn(p.Result) }, MoveBackstops: keeper.move,
		OnBackstopsRefused: func(err error) { notice("its backstops are rejected: " + err.Error()) },
		Opened: func() {
			opened <- nil
			isOpen = true
			select {
			case <-r.begun:
			case <-r.ctx.Done():
			}
		}})
	warn(result)
	switch {
	case !isOpen:
		opened <- err
	case err == nil:
		notice(fmt.Sprintf("it has ended, after %d orders and %d trades", result.Orders, result.Trades))
	case !errors.Is(err, context.Canceled):
		notice("it has stopped: " + err.Error())
	}
}

// begin lets the market's time run.
func (r *round) begin() {
	close(r.begun)
	ports := r.file.Addresses(cluster.Replica.FIXAddress) // each trader begins with another one
	for i, trader := range r.logons.Traders {
		for _, s := range r.file.FIXSessions {
			if s.Sender == trader.Session.Sender && s.Target == trader.Session.Target {
				trader.Session = client.Credentials(s)
			}
		}
		trader.Addresses = slices.Concat(ports[i%len(ports):], ports[:i%len(ports)])
		trader.OnDown = func(string) {
			if r.ctx.Err() == nil {
				r.page.tradersClosed.Add(1)
			}
		}
		r.work.Go(func() { client.RunSample(r.ctx, trader) })
	}
	if o := r.options; o.Trade != nil {
		r.work.Go(func() { watch.Trades(r.ctx, r.file.Addresses(cluster.Replica.ITCHAddress), o.Trade, o.Say) })
	}
	if r.options.File != nil || r.hasHandouts() {
		r.work.Go(r.followOperators)
	}
	if r.cluster.IsDisposable() {
		r.work.Go(r.changeDays)
	}
	began := time.Now()
	r.work.Go(func() { r.doTimedActions(began) })
}

func (r *round) stop() {
	r.cancel()
	r.work.Wait()
}
