package drill

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"

	"exchange/book"
	"exchange/internal/client"
	"exchange/internal/cluster"
	"exchange/ouch"
	"exchange/ouch/soupbin"
)

// ouchLoad is a load over OUCH. The initiator knows the open orders; the blotter only counts.
type ouchLoad struct {
	*load
	*client.OUCHClient
	login client.Options // credentials and addresses

	// The session's lock guards the rest.
	content  series[uint64]           // hashes of the stream's messages, by number from 1
	executed map[uint64]bool          // matches of this account, with the liquidity flag
	orders   map[book.ClientID]placed // new orders that were taken
}

// loadChannels are the values of UserRefIdx that orders are spread over.
var loadChannels = []uint8{0, 1, 255}

// newOUCHLoad makes OUCH client i of a drill.
func newOUCHLoad(a cluster.Account, addresses, symbols []string, o Options, i int) *ouchLoad {
	l := &ouchLoad{
		load:     newLoad(a.Username, addresses, symbols, o.Window, o.Rate, rand.New(rand.NewPCG(o.Seed+uint64(i), 5))),
		login:    client.Options{Credentials: client.Credentials{Username: a.Username, Password: a.Password}, Addresses: addresses},
		executed: map[uint64]bool{}, orders: map[book.ClientID]placed{},
	}
	l.content.add(0)
	l.login.Silence, l.login.TLS = o.silence, o.secure
	options := l.login
	options.Number, options.OnReport, options.OnUp, options.OnDown = 1, l.received, l.loggedOn, l.disconnected
	l.protocol, l.OUCHClient = l, client.NewOUCH(options)
	return l
}

// id names a UserRefNum in its channel, like OUCH1:255/7.
func (l *ouchLoad) id(channel uint8, number uint32) book.ClientID {
	return client.ClientID(fmt.Sprintf("%s:%d/%d", l.name, channel, number))
}

// received follows one message of the stream.
func (l *ouchLoad) received(_ *ouch.Initiator, number uint64, r *ouch.Report, now int64) {
	if number != uint64(l.content.len) {
		l.misnumbers.fault("message %d follows %d", number, l.content.len-1)
	}
	l.content.add(contentOfReport(r))
	switch id, b := l.id(r.Tags.UserRefIdx(), r.UserRefNum), l.blotter; r.Type {
	case ouch.Accepted, ouch.Replaced:
		b.Answers[id]++
		b.Acknowledged++
		l.taken.add(taken{number, cluster.Monotonic(), id})
		if o, ok := l.answered(id); ok {
			l.orders[id] = placed{operation: o, ref: r.OrderRef}
		}
	case ouch.Rejected:
		delete(l.called, id)
		b.Answers[id]++
		b.Rejected++
		b.RejectedFor[r.RejectReason.String()]++
	case ouch.MassCancelAnswer:
		b.Answers[id]++
	case ouch.Executed:
		b.Trades++
		b.Volume += int64(r.Quantity)
		l.noteFill(id, r)
	case ouch.SystemEvent:
		return
	}
	l.gotReport(cluster.Monotonic())
	l.fill(now)
}

func (l *ouchLoad) noteFill(id book.ClientID, r *ouch.Report) {
	key := r.Match << 1 // an account may be on both sides
	if r.Liquidity == ouch.RemovedLiquidity {
		key |= 1
		if o, ok := l.orders[id]; ok && o.match == 0 {
			o.match = r.Match
			l.orders[id] = o
		}
	}
	if l.executed[key] {
		l.misnumbers.fault("match %d came twice", r.Match)
	}
	l.executed[key] = true
	l.fills.add(fill{match: r.Match, qty: int64(r.Quantity), price: int64(r.Price)})
}

func contentOfReport(r *ouch.Report) uint64 {
	var buf [ouch.MaxReport]byte
	return hashOf(r.AppendTo(buf[:0]))
}

func (l *ouchLoad) enter(now int64, o asked, kind int) book.ClientID {
	q := client.OUCHOrder(ouch.EnterOrder, l.name, uint32(o.qty), uint64(o.price))
	q.Symbol, q.Side = ouch.MakeSymbol(o.symbol), ouch.SideBuy
	if o.side == book.Sell {
		q.Side = []byte{ouch.SideSell, ouch.SideSellShort}[l.rng.IntN(2)]
	}
	if o.immediate {
		q.TimeInForce = ouch.TIFImmediate
	} else if kind == requestKinds-2 {
		q.Display = ouch.DisplayAttributable
		q.Tags.SetText(ouch.TagFirm, ouch.MakeFirm(cluster.LoadFirm))
	}
	return l.request(now, q, loadChannels[l.rng.IntN(len(loadChannels))])
}

func (l *ouchLoad) change(now int64, kind int) bool {
	open, count := l.Initiator.AnyOrder()
	q := ouch.Request{Type: ouch.CancelOrder}
	switch {
	case open == nil || kind >= 6 && count <= loadOpenMax:
		return false
	case kind < 2:
		q = client.OUCHOrder(ouch.ReplaceOrder, l.name, open.Quantity+uint32(l.rng.IntN(10)), uint64(l.price()))
		q.OrigUserRefNum = open.UserRefNum
	case kind < 3:
		q.Quantity = open.Quantity - 1
	case kind < 4 && open.Side != ouch.SideBuy && open.Quantity > 1:
		q = ouch.Request{Type: ouch.ModifyOrder, Side: ouch.SideSellShort, Quantity: open.Quantity - 1}
	}
	q.UserRefNum = open.UserRefNum // the initiator gives a replace the next one
	l.request(now, q, open.UserRefIdx)
	return true
}

func (l *ouchLoad) request(now int64, q ouch.Request, channel uint8) book.ClientID {
	number, err := l.Initiator.Send(now, client.InChannel(q, channel))
	if err != nil {
		l.misnumbers.fault("cannot send: %v", err)
		l.stopping = true
	}
	return l.id(channel, number)
}

func (l *ouchLoad) cancelAll(now int64) {
	l.Initiator.Orders(func(o *ouch.ClientOrder) {
		l.request(now, ouch.Request{Type: ouch.CancelOrder, UserRefNum: o.UserRefNum}, o.UserRefIdx)
	})
}

func (l *ouchLoad) open() (ids []book.ClientID) {
	l.Initiator.Orders(func(o *ouch.ClientOrder) { ids = append(ids, l.id(o.UserRefIdx, o.UserRefNum)) })
	return ids
}

func (l *ouchLoad) unanswered() int { return l.Initiator.Unanswered() }
func (l *ouchLoad) complete() bool  { return l.Initiator.Ready() }

// streamReadAgain is how many of a stream's newest messages are read again: replicas keep twice as
// many by default.
const streamReadAgain = 1 << 16

// judgeSession compares the stream with what another login receives when it reads it again.
func (l *ouchLoad) judgeSession(r *Report, fault func(string, ...any)) {
	l.logOut() // one connection at a time has the account
	r.placed, r.OUCHMessages = slices.AppendSeq(r.placed, maps.Values(l.orders)), r.OUCHMessages+l.content.len-1
	ctx, done := context.WithTimeout(context.Background(), settlePatience)
	defer done()
	next, differs := max(1, l.content.len-streamReadAgain), 0
	again, why := l.login, error(nil)
	again.Number, again.OnRefused = uint64(next), func(_ string, err error) { why = err }
	again.OnReport = func(_ *ouch.Initiator, number uint64, m *ouch.Report, _ int64) {
		if differs == 0 && (number != uint64(next) || next >= l.content.len || contentOfReport(m) != *l.content.at(next)) {
			differs = next
		}
		next++
		if differs > 0 || next == l.content.len {
			done()
		}
	}
	if next < l.content.len {
		client.NewOUCH(again).Run(ctx)
	}
	if differs > 0 {
		r.NumberFaults++
		fault("message %d of %d was another one, or none, when it came first", differs, l.content.len-1)
	} else if next < l.content.len {
		r.NumberFaults++
		fault("the stream of %d messages cannot be read again from message %d (last refusal: %v)", l.content.len-1, next, why)
	}
}

func (l *ouchLoad) askKnown(file cluster.File, leader int) (func(taken) bool, error) {
	soup, in, next := soupbin.MakeClient(soupbin.Session{}, 0), []byte(nil), uint64(0)
	login := soup.Login(nil, l.name, l.login.Password, 0)
	err := logIn(addressOf(file, leader, cluster.Replica.OUCHAddress), login, func(more []byte) bool {
		in = append(in, more...)
		e, used, err := soup.Receive(in, 0)
		next = e.Number
		return err == nil && used > 0 && e.Kind == soupbin.LoginWasAccepted
	})
	return func(t taken) bool { return t.number < next }, err
}
