package simulate

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"exchange/book"
	"exchange/fix"
)

// In some seeds with several days, a large order meets something that is due. A seller stores up
// icebergs, and a buyer sweeps them in several pieces. That is a rush. Between two of its pieces
// comes a cancel, a mass cancel, an expiry, a cancel on disconnect, the close or the end of the
// day, often with an outage or a new leader. rush_check.go checks that nothing trades after that.

const (
	// One instrument trades around the clock, and the other one has hourlyDay.
	roundSymbol, hourlySymbol = "RND", "HLY"
	// The seller has rushIcebergs icebergs of rushLots, which show one lot each.
	rushIcebergs, rushLots = 5, 220
	maxRushes              = 7
	rushLifetime           = time.Minute
)

var hourlyDay = book.Calendar{Name: "HOURLY", Every: 3600, OpeningCall: 0, Continuous: 1, ClosingCall: 3597, Close: 3599}

// obstacle is what a rush is to meet.
type obstacle uint8

const (
	noObstacle obstacle = iota
	cancelOfBuy
	cancelOfIceberg
	massCancel
	expiry
	disconnect
	closeOfInstrument
	endOfDay
)

// obstaclesByDay has those twice that often come too late.
var obstaclesByDay = []obstacle{
	cancelOfBuy, cancelOfBuy, cancelOfIceberg, massCancel, massCancel, expiry, disconnect, disconnect,
	closeOfInstrument,
}

// rushes runs the seller and the buyer. All methods do nothing on nil.
type rushes struct {
	w             *world
	rng           *rand.Rand
	seller, buyer *bidder
	askedOf       uint64
	// begun counts the rushes. The present one is in symbol, and meets obstacle once it is busy.
	begun    int
	symbol   string
	obstacle obstacle
	// bought: the buyer has sent its order. A rush that is not busy by givenUpAt is given up.
	bought    bool
	givenUpAt int64
	last      bool // all is mended, and only the rushes of finish are left
	rushRules
}

// drawRushes chooses among the seeds with several days that have no other operator. It draws
// nothing, so that the other seeds stay as they are.
func (p *plan) drawRushes() {
	p.rushes = p.days != nil && !p.auctions && !p.changes && !p.makers && p.spares == 0
	if p.rushes {
		p.limits.ReportsPerSession = 1 << 13 // there is no archive for a bidder that falls behind
		p.fileTurns = 20                     // a new leader goes on with a large order before it has prepared the market
	}
}

func (w *world) newRushes(seed uint64) *rushes {
	if !w.plan.rushes {
		return nil
	}
	r := &rushes{w: w, rng: rand.New(rand.NewPCG(seed, 0x7275)), rushRules: newRushRules()}
	both := newBidders(w, r.rng, "R1", "R2")
	r.seller, r.buyer = both[0], both[1]
	r.seller.cancelsOnDisconnect = true
	return r
}

// step lets the two run.
func (r *rushes) step() {
	if r == nil {
		return
	}
	w := r.w
	for _, b := range []*bidder{r.seller, r.buyer} {
		b.step(r.listed && (b != r.seller || r.obstacle != disconnect || !r.bought), false, r.received, nil)
	}
	switch l := w.leader(); {
	case l == nil || !l.v.Serving() || !l.v.Leads():
	case !r.listed:
		r.list(l)
	case r.obstacle == noObstacle:
		if !w.settling && r.begun < maxRushes*(w.round+1)/(w.plan.faults+1) {
			r.begin(pick(r.rng, obstaclesByDay))
		}
	case w.net.Now() > r.givenUpAt || w.settling && !r.last:
		r.obstacle = noObstacle
	case !r.bought && r.newIcebergs == rushIcebergs && r.buyer.connected():
		r.buy()
	case r.bought && (r.busy || r.obstacle <= massCancel) && r.obstacle != endOfDay:
		r.obstruct(l)
		r.obstacle = noObstacle
	}
}

func (r *rushes) list(l *replica) {
	records := []book.Record{book.CalendarChange{Calendar: hourlyDay}}
	for _, symbol := range []string{roundSymbol, hourlySymbol} {
		records = append(records, book.InstrumentChange{InstrumentSpec: book.InstrumentSpec{Name: symbol, Tick: priceTick, Lot: 1}})
	}
	records = append(records, book.InstrumentRules{Name: hourlySymbol, Calendar: hourlyDay.Name})
	listBidders(l, &r.askedOf, []*bidder{r.seller, r.buyer}, records...)
}

func (r *rushes) send(from *bidder, msgType, format string, args ...any) {
	text := fmt.Sprintf(format, args...) + fmt.Sprintf("|55=%s|60=%s|", r.symbol, fixTime(r.w.wall()))
	from.Send(r.w.wall(), msgType, []byte(strings.ReplaceAll(text, "|", "\x01")))
}

// begin has the seller send its icebergs, if both are connected.
func (r *rushes) begin(o obstacle) {
	if !r.seller.connected() || !r.buyer.connected() || r.busy {
		return
	}
	r.begun++
	r.obstacle, r.bought, r.newIcebergs = o, false, 0
	r.givenUpAt = r.w.net.Now() + int64(r.w.plan.grace)/2 + 400*r.w.plan.heartbeat
	r.symbol = pick(r.rng, []string{roundSymbol, hourlySymbol})
	lifetime := "59=1"
	switch o {
	case closeOfInstrument:
		r.symbol = hourlySymbol
	case expiry:
		lifetime = "59=6|126=" + fixTime(r.w.wall()+int64(rushLifetime))
	}
	r.send(r.seller, "q", "11=clear%d|530=1", r.begun)
	for i := range rushIcebergs {
		r.send(r.seller, "D", "11=s%d-%d|54=2|38=%d|111=1|40=2|44=10.00|%s", r.begun, i, rushLots, lifetime)
	}
}

// buy sends the large order, and a small one that waits behind it. A seller that is to meet its
// cancel on disconnect leaves first.
func (r *rushes) buy() {
	r.bought = true
	if r.obstacle == disconnect && r.seller.link != nil {
		r.seller.link.sever(r.w.net.Now(), r.w.net.Now())
	}
	r.send(r.buyer, "D", "11=b%d|54=1|38=%d|40=2|44=10.00|59=3", r.begun, rushIcebergs*rushLots-1)
	r.send(r.buyer, "D", "11=w%d|54=1|38=1|40=2|44=10.00|59=0", r.begun)
}

// obstruct makes something due while the large order is being matched. A request has to leave right
// behind that order, or it would come too late.
func (r *rushes) obstruct(l *replica) {
	w := r.w
	switch r.obstacle {
	case cancelOfBuy:
		r.send(r.buyer, "F", "11=c%d|41=%s%[1]d|54=1", r.begun, pick(r.rng, []string{"b", "w"}))
	case cancelOfIceberg:
		r.send(r.seller, "F", "11=c%d|41=s%[1]d-0|54=2", r.begun)
	case massCancel:
		r.send(pick(r.rng, []*bidder{r.seller, r.buyer}), "q", "11=m%d|530=1", r.begun)
	case expiry:
		w.skip(int64(rushLifetime))
	case closeOfInstrument:
		hour := int64(time.Hour)
		w.skip(hour - w.wall()%hour - int64(1500*time.Millisecond))
	}
	if (r.obstacle == disconnect || r.rng.IntN(3) == 0) && w.isNewest(l) && w.kill(l, false) {
		w.faults[crash]++
		if r.obstacle == disconnect && r.leftAt != 0 {
			w.skip(int64(outageLength))
			r.overdue = true
		}
	}
}

// beforeNight begins a rush that the end of the day is to meet, and returns when it is busy.
func (r *rushes) beforeNight() {
	if r == nil || !r.listed {
		return
	}
	r.obstacle = noObstacle
	r.begin(endOfDay)
	r.w.wait(200*r.w.plan.heartbeat, func() bool { return r.obstacle != endOfDay || r.bought && r.busy })
	r.obstacle = noObstacle
}

func (r *rushes) received(m *fix.Received) {
	if m.Is("3") {
		r.w.violated("a bidder gets %s", fix.Readable(m.Raw))
	}
}

// finish is called when all is mended. Afterwards, every order that has waited must have its
// answer.
func (r *rushes) finish() {
	if r == nil || r.w.fail != nil {
		return
	}
	r.last = true
	// While faults are at work, few rushes get as far as their obstacle, and the cluster can seldom
	// afford to lose its leader. So some more rushes meet the healthy cluster.
	for _, o := range []obstacle{cancelOfBuy, expiry, disconnect} {
		r.obstacle = noObstacle
		r.begin(o)
		r.w.wait(400*r.w.plan.heartbeat, func() bool { return r.obstacle == noObstacle })
		r.w.mend()
		r.w.settle("a rush is over")
	}
	if len(r.waiting) > 0 {
		r.w.violated("%d orders have waited for their turn, and have no answer", len(r.waiting))
	}
}
