package drill

import (
	"context"
	"fmt"
	"sync"
	"time"

	"exchange/book"
	"exchange/fix"
	"exchange/internal/client"
	"exchange/internal/cluster"
	"exchange/internal/config"
	"exchange/internal/lab/orderflow"
)

// flowSession is the one FIX session that a file is played over.
const (
	flowSender   = "FLOW"
	replayLimit  = 30 * time.Minute
	flowTick     = 100 // 1/10,000: ticks of 0.01
	flowPatience = 20 * time.Second
	// mostClientIDs is the highest limit that a configuration may have.
	mostClientIDs = 33_000_000
)

// replayStartPatience bounds the wait for the cluster to take orders.
const replayStartPatience = 20 * time.Second

// Replay plays an order-flow file over FIX through a cluster of its own. What came out is taken
// from the execution reports, and from the leader's state, which all replicas must agree on.
//
// A book of our own runs beside it, for what FIX wants to be told: a reduce is a replace with the
// new total, a replace of the file is a cancel and, if there was something to cancel, a new order.
func Replay(ctx context.Context, f *orderflow.File, o cluster.Options, window int, keep Keep, progress func(done int)) (orderflow.Result, error) {
	o.Market = func(c *config.Config) { flowMarket(c, f) }
	c, err := cluster.Start(o)
	if err != nil {
		return orderflow.Result{}, err
	}
	defer c.Stop()
	starting, cancel := context.WithTimeout(ctx, replayStartPatience)
	defer cancel()
	if _, err := c.WaitServing(starting); err != nil {
		return orderflow.Result{}, err
	}
	described := c.Describe()
	done := make(chan struct{})
	r := &replayer{
		file: f, window: window, progress: progress, player: orderflow.NewPlayer(orderflow.LimitsFor(f), f.Symbols), hash: orderflow.NewTradeHash(),
		names: map[uint64]string{}, numbers: map[string]uint64{}, finished: sync.OnceFunc(func() { close(done) }),
	}
	r.client = client.New(client.Options{
		Credentials: client.Credentials{Sender: flowSender, Target: cluster.Target}, Addresses: described.Addresses(cluster.Replica.FIXAddress),
		OnReceived: r.received, SentMessages: 4 * max(window, 1024),
	})
	running, end := context.WithCancel(ctx)
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		r.client.Run(running)
	}()
	defer func() {
		end()
		<-stopped
	}()
	lines, err := keep.listen(running, described)
	if err != nil {
		return orderflow.Result{}, err
	}
	start := time.Now()
	r.client.Do(r.fill)
	select {
	case <-done:
	case <-ctx.Done():
		return orderflow.Result{}, ctx.Err()
	case <-time.After(replayLimit):
		return orderflow.Result{}, fmt.Errorf("not done after %v: %d of %d records sent, %d answers missing", replayLimit, r.next, len(f.Records), r.waiting)
	}
	took := time.Since(start)
	if err := r.complaint; err != nil {
		return orderflow.Result{}, err
	}
	result, err := r.finish(ctx, c, took)
	if err != nil {
		return result, err
	}
	keeping, cancel := context.WithTimeout(ctx, replayStartPatience)
	defer cancel()
	return result, keep.keep(keeping, c, lines)
}

// flowMarket is the market that a file needs.
func flowMarket(c *config.Config, f *orderflow.File) {
	c.Instruments, c.Participants = nil, []string{"FLOW"}
	for s := range f.Symbols {
		c.Instruments = append(c.Instruments, config.NewInstrument(orderflow.Symbol(uint16(s)), "0.01", 1))
	}
	c.FIXSessions = []config.FIXSession{{Sender: flowSender, Target: cluster.Target, Participant: "FLOW"}}
	c.OUCHAccounts = nil
	limits := orderflow.LimitsFor(f)
	// One session sends all, and may use half of the ids.
	c.Limits.Orders, c.Limits.ClientIDs = limits.Orders, min(2*limits.ClientIDs, mostClientIDs)
}

// replayer is the client that plays the file.
type replayer struct {
	file     *orderflow.File
	window   int
	progress func(int)
	client   *client.Client
	finished func() // may be called more than once

	// Of the client's callbacks, one at a time.
	next, waiting int
	player        *orderflow.Player
	names         map[uint64]string // a live order's present ClOrdID, if it is not its number
	numbers       map[string]uint64 // the other way round
	result        orderflow.Result
	hash          orderflow.TradeHash
	resting       fix.Received // of the trade whose second report follows
	complaint     error
}

func (r *replayer) received(i *fix.Initiator, m *fix.Received, now int64) {
	if m.Duplicate {
		return
	}
	switch {
	case m.Is("8") && m.ExecType == 'F':
		r.trade(m)
		return
	case m.Is("8") && m.ExecType == '0':
		r.result.Accepted++
	case m.Is("8") && m.ExecType == '8', m.Is("9"):
		r.result.Rejected++
	case m.Is("8") && m.ExecType == '4' && m.OrigClOrdID == (book.ClientID{}):
		return // nobody asked: what is left of an immediate-or-cancel or market order
	case m.Is("3"), m.Is("j"):
		r.complaint = fmt.Errorf("message %d was rejected: %s", m.RefSeqNum, m.Text)
		r.finished()
		return
	case !m.Is("8"):
		return
	}
	r.waiting--
	r.fill(i, now)
}

// trade takes in one of the two reports of a trade: the resting order's comes first.
func (r *replayer) trade(m *fix.Received) {
	if r.resting.Match != m.Match {
		r.resting = *m
		return
	}
	r.result.Trades++
	r.result.Volume += uint64(m.LastQty)
	r.hash.Add(r.number(r.resting.ClOrdID), r.number(m.ClOrdID), uint64(m.LastPx/flowTick), uint64(m.LastQty))
}

// number is the file's number of the order with this ClOrdID.
func (r *replayer) number(id book.ClientID) uint64 {
	if n, ok := r.numbers[client.Text(id)]; ok {
		return n
	}
	return orderflow.ParseID(&id)
}

func (r *replayer) name(id uint64) string {
	if n, ok := r.names[id]; ok {
		return n
	}
	return orderflow.IDText(id)
}

// fill sends records until the window is full or the file is at its end.
func (r *replayer) fill(i *fix.Initiator, now int64) {
	for r.waiting < r.window && r.next < len(r.file.Records) && r.complaint == nil {
		r.send(i, now, r.next, &r.file.Records[r.next])
		r.next++
		if r.next%1000 == 0 {
			r.progress(r.next)
		}
	}
	if r.next == len(r.file.Records) && r.waiting == 0 {
		r.finished()
	}
}

func (r *replayer) send(i *fix.Initiator, now int64, number int, rec *orderflow.Record) {
	side, symbol := book.Side(rec.Side), []byte(orderflow.Symbol(rec.Symbol))
	order := r.player.Order(rec.ID)
	cancel := func() {
		i.OrderCancelRequest(now, &fix.Order{ClOrdID: []byte(orderflow.RequestText(number)), OrigClOrdID: []byte(r.name(rec.ID)), Symbol: symbol, Side: side})
		r.waiting++
	}
	enter := func(id uint64) {
		o := fix.Order{ClOrdID: []byte(orderflow.IDText(id)), Symbol: symbol, Side: side, Qty: int64(rec.Qty), Price: rec.Price * flowTick}
		switch rec.Op {
		case orderflow.IOC:
			o.TIF = book.ImmediateOrCancel
		case orderflow.Market:
			o.Type, o.TIF = book.MarketOrder, book.ImmediateOrCancel
		}
		i.NewOrderSingle(now, &o)
		r.waiting++
	}
	switch rec.Op {
	case orderflow.Cancel:
		cancel()
	case orderflow.Reduce:
		if int64(rec.Qty) >= order.Open {
			cancel()
			break
		}
		name := orderflow.RequestText(number)
		i.OrderCancelReplaceRequest(now, &fix.Order{ClOrdID: []byte(name), OrigClOrdID: []byte(r.name(rec.ID)), Symbol: symbol, Side: order.Side,
			Price: order.Price * flowTick, Qty: order.Qty - int64(rec.Qty)})
		r.waiting++
		r.names[rec.ID], r.numbers[name] = name, rec.ID
	case orderflow.Replace:
		cancel()
		if order.Open > 0 {
			enter(rec.Aux)
		}
	default:
		enter(rec.ID)
	}
	r.player.Play(number, rec)
}

// finish asks the replicas what they have, at the same command.
func (r *replayer) finish(ctx context.Context, c *cluster.Cluster, took time.Duration) (orderflow.Result, error) {
	ctx, cancel := context.WithTimeout(ctx, flowPatience)
	defer cancel()
	if _, err := awaitLeader(ctx, c, idleLeader); err != nil {
		return orderflow.Result{}, err
	}
	survey := c.Client().Look(c.HTTP(), true)
	leader := survey.Status(survey.Leader)
	if leader == nil || !survey.Agree {
		return orderflow.Result{}, fmt.Errorf("the replicas do not agree: %v", survey.Hashes)
	}
	r.result.Orders, r.result.Resting, r.result.StateHash = len(r.file.Records), leader.Resting, leader.BookHash
	r.result.TradeHash, r.result.Seconds = r.hash.String(), took.Seconds()
	return r.result, nil
}
