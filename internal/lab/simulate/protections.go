package simulate

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"exchange/book"
	"exchange/fix"
)

// In the seeds with backlogs, two more bidders trade an instrument with a collar and limits. They
// send orders that expire together, stops, cheap sells, budgets and large orders. An operator
// begins and ends calls, and the whole cluster has outages. protection_check.go checks every trade.

const (
	guardedSymbol = "LIM"
	// The instrument's prices lie around guardedPrice, in ticks. Its collar is in basis points.
	guardedPrice, guardedCollar = 1000, 200
	// largeLots at guardedPrice are the largest value of an order.
	largeLots = 280
	lotValue  = guardedPrice * priceTick
	// The sides as FIX has them.
	buy, sell = 1, 2

	maxGuardedBids, maxGuardedOperations = 40, 16
	// expiringTogether orders are more than a few commands end in passing.
	expiringTogether, maxBursts = 24, 3
	outageLength                = 10 * time.Second
)

// protections is the operator of that instrument. All methods do nothing on nil.
type protections struct {
	w       *world
	rng     *rand.Rand
	bidders []*bidder
	askedOf uint64
	// resting: nobody asks for anything new. parting: the first bidder leaves when its orders are
	// open. leaving: its connection is cut.
	resting, parting, leaving         bool
	operated, bursts, partings, large int
	nextAt                            int64
	protectionRules
}

func (w *world) newProtections(seed uint64) *protections {
	if !w.plan.backlogs {
		return nil
	}
	p := &protections{w: w, rng: rand.New(rand.NewPCG(seed, 0x6c69))}
	p.bidders = newBidders(w, p.rng, "G1", "G2")
	p.bidders[0].cancelsOnDisconnect = true
	p.orders, p.expires = map[uint64]*guardedOrder{}, map[book.ClientID]int64{}
	p.firms[0].ParticipantLimits = book.ParticipantLimits{MaxOpenValue: 400 * lotValue, MaxPosition: 350}
	p.firms[1].MaxDayValue = 20 * lotValue
	return p
}

func (p *protections) mayAsk(done, most int) bool {
	return !p.resting && done < most*(p.w.round+1)/(p.w.plan.faults+1)
}

// step lets the operator and the bidders run.
func (p *protections) step() {
	if p == nil {
		return
	}
	w, now, first, second := p.w, p.w.net.Now(), p.bidders[0], p.bidders[1]
	for i, b := range p.bidders {
		b.step(p.listed && (i > 0 || !p.leaving), p.mayAsk(b.sent, maxGuardedBids), p.received, p.bid)
	}
	if p.hunts > 0 && second.connected() && !p.resting {
		p.hunts--
		p.send(second, sell, 1, "40=1")
	}
	switch l := w.leader(); {
	case l == nil || !l.v.Serving() || !l.v.Leads():
	case !p.listed:
		listBidders(l, &p.askedOf, p.bidders,
			book.InstrumentChange{InstrumentSpec: book.InstrumentSpec{Name: guardedSymbol, Tick: priceTick, Lot: 1,
				ReferencePrice: guardedPrice * priceTick}},
			book.ParticipantRules{Name: "G1", ParticipantLimits: p.firms[0].ParticipantLimits},
			book.ParticipantRules{Name: "G2", ParticipantLimits: p.firms[1].ParticipantLimits},
			book.InstrumentRules{Name: guardedSymbol, InstrumentLimits: book.InstrumentLimits{
				Collar: guardedCollar, MaxValue: largeLots * lotValue}})
	case p.parting && first.connected() && p.count(func(o *guardedOrder) bool { return o.firm == 0 }) >= expiringTogether/2:
		p.parting, p.leaving = false, true
		first.link.sever(w.soon(), w.soon())
	case p.leaving && p.leftAt != 0:
		p.leaving, first.retryAt = false, now+2*int64(w.plan.grace)
		if p.rng.IntN(2) == 0 && !w.settling && w.isNewest(l) && w.kill(l, false) {
			w.faults[crash]++
			p.outage()
			p.overdue = true
		}
	case now >= p.nextAt && p.mayAsk(p.operated, maxGuardedOperations) && !w.settling:
		p.operated++
		p.nextAt = now + p.rng.Int64N(1+100*w.pace)
		p.operate(l)
	}
}

// outage lets time pass in which nothing is decided.
func (p *protections) outage() {
	p.w.came[outages]++
	p.w.skip(int64(outageLength))
}

// operate begins or ends a call, perhaps right after an outage. Or it gives the second bidder a
// little more room in its day's value, and sends the first one away.
func (p *protections) operate(l *replica) {
	m, to, first := l.v.Market(), book.PhaseIntradayCall, p.bidders[0]
	number, _ := m.InstrumentBySymbol(guardedSymbol)
	if m.PhaseStatus(number).Phase.IsCall() {
		to = book.PhaseContinuous
		if p.count(func(o *guardedOrder) bool { return o.expire != 0 }) > 0 || p.rng.IntN(4) == 0 {
			p.outage()
		}
	} else if p.rng.IntN(3) > 0 {
		firm, _ := m.ParticipantByName("G2")
		x := m.Exposure(firm)
		x.MaxDayValue = max(x.MaxDayValue, x.DayValue+x.OpenValue+20*lotValue)
		parts, _ := m.AppendRecord(nil, book.ParticipantRules{Name: "G2", ParticipantLimits: x.ParticipantLimits}, 0)
		l.v.ProposeRecord(parts)
		if first.connected() && !p.parting && p.partings < maxBursts {
			p.partings, p.parting = p.partings+1, true
			for range expiringTogether {
				p.send(first, buy, 1, "40=2|44="+guardedLimit(buy, -2))
			}
		}
		return
	}
	l.v.ProposeRecord([]book.Command{{Kind: book.SetPhase, Instrument: number, Code: byte(to)}})
}

// guardedLimit is so many ticks from guardedPrice towards the other side.
func guardedLimit(side, ticks int) string {
	return fix.FormatPrice(int64(guardedPrice+ticks*(3-2*side)) * priceTick)
}

func fixTime(at int64) string { return time.Unix(0, at).UTC().Format("20060102-15:04:05") }

func (p *protections) send(from *bidder, side, qty int, terms string) {
	p.sent++
	text := fmt.Sprintf("11=G%d|55=%s|60=%s|54=%d|38=%d|%s|", p.sent, guardedSymbol, fixTime(p.w.wall()), side, qty, terms)
	from.Send(p.w.wall(), "D", []byte(strings.ReplaceAll(text, "|", "\x01")))
}

// bid sends an order of any type, or many alike.
func (p *protections) bid(from *bidder) {
	rng, first := p.rng, from == p.bidders[0]
	switch k, side, qty := rng.IntN(14), buy+rng.IntN(2), 1+rng.IntN(10); {
	case k < 2 && !first:
		for range 4 {
			p.send(from, side, 6, "40=2|44="+guardedLimit(side, 0))
		}
	case k < 2 && p.bursts < maxBursts:
		p.bursts++
		for range expiringTogether {
			p.send(from, side, 1, "40=2|44="+guardedLimit(side, 8)+"|59=6|126="+fixTime(p.w.wall()+int64(outageLength/2)))
		}
	case k == 2 && p.large == 0 && first:
		p.large = 1
		p.send(from, buy, largeLots-5, "111=1|40=2|44="+guardedLimit(buy, 15))
	case k < 9 && p.large == 1 && first: // it is within max_value at its limit, and beyond it at the bid
		p.large = 2
		p.send(from, sell, largeLots, "40=2|59=3|44="+guardedLimit(sell, 1))
	case k < 5:
		p.send(from, side, qty+rng.IntN(20), "40=1")
	case k == 5:
		p.send(from, side, qty, "40=3|99="+guardedLimit(side, rng.IntN(21)-10))
	case k == 6:
		p.send(from, side, qty, "40=1|59=4|152="+fix.FormatPrice([...]int64{buy: 2 * lotValue, sell: priceTick}[side]*int64(qty)))
	case k < 9 && first: // only an order that passes the collar meets it
		p.send(from, side, 2*qty, "40=2|44="+guardedLimit(side, -100))
	default:
		p.send(from, side, qty, "40=2|44="+guardedLimit(side, rng.IntN(31)-15))
	}
}

func (p *protections) received(m *fix.Received) {
	if m.Is("3") {
		p.w.violated("a bidder gets %s", fix.Readable(m.Raw))
	}
}

// finish is called when all is mended.
func (p *protections) finish() {
	if p != nil && p.w.fail == nil {
		p.resting = true
		p.w.settle("the guarded orders have traded")
	}
}
