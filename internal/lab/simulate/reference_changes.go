package simulate

import (
	"math/rand/v2"

	"exchange/book"
	"exchange/internal/logon"
)

// In some seeds an operator lists, changes and removes instruments, participants and sessions that
// no file has, at any moment between the faults. Newcomers trade them (newcomer.go), and
// reference_check.go follows what that does to their orders. The other clients and their checks
// know nothing of all this, and must notice nothing.

var (
	// Only immediate orders go to the last instrument, so its new ticks hold at once.
	addedInstruments = []string{"DOGE-USDT", "EUR/USD"}
	addedFirms       = []string{"NEW1", "NEW2"}
	addedSenders     = []string{"N1", "N2"}
	addedTicks       = []int64{50, 100, 200}
	addedLots        = []int64{1, 5, 10}
)

const (
	// maxChanges is how many records the operator proposes in a run.
	maxChanges = 40
	// changeRequest marks these records.
	changeRequest = 0x726566
)

// changes is the operator of such a seed. All methods do nothing on nil.
type changes struct {
	w         *world
	rng       *rand.Rand
	newcomers []*newcomer
	proposed  int
	nextAt    int64
	// awaited is the proposal number of the leader that has the last record, until it is answered.
	awaited uint64
	referenceRules
	funds *funds // nil: nobody gets any
}

// drawChanges chooses a third of the seeds with small pieces. It draws nothing, so that
// the other seeds stay as they are.
func (p *plan) drawChanges(seed uint64, o *Options) {
	p.changes = seed%3 == 2 && p.pieces > 0 && !o.Small && o.only == nil
}

// roomForChanges adds to the limits what the newcomers need.
func roomForChanges(l book.Limits) book.Limits {
	l.PriceNodes, l.Sessions, l.ClientIDs = 4*l.PriceNodes, l.Sessions+maxChanges, l.ClientIDs+4*maxNewcomerOrders
	l.Participants += maxChanges // a firm that is added again may be a new person
	return l
}

func (w *world) newChanges(seed uint64) *changes {
	if !w.plan.changes {
		return nil
	}
	c := &changes{w: w, rng: rand.New(rand.NewPCG(seed, 0x7266)), referenceRules: newReferenceRules(), funds: w.newFunds(seed)}
	for _, sender := range addedSenders {
		c.newcomers = append(c.newcomers, c.newNewcomer(sender))
	}
	return c
}

func pick[T any](rng *rand.Rand, of []T) T { return of[rng.IntN(len(of))] }

// step lets the operator and the newcomers run.
func (c *changes) step() {
	if c == nil {
		return
	}
	w, now := c.w, c.w.net.Now()
	for _, n := range c.newcomers {
		n.step(now)
	}
	l := w.leader()
	if w.settling || l == nil || !l.v.Serving() {
		return
	}
	c.funds.step(l)
	if now < c.nextAt || c.proposed >= maxChanges || c.awaited == w.newestNumber {
		return
	}
	r := c.draw()
	// Listing a symbol again may finish all sweeps at once, which the model does not know.
	if in, is := r.(book.InstrumentChange); is && c.instruments[in.Name] == nil && l.v.Market().Unfinished() != 0 {
		return
	}
	if p, is := r.(book.ParticipantChange); is {
		_, known := c.firms[p.Name]
		p.SameCustomer = known && c.proposed%2 == 0
		r = p
	}
	parts, err := l.v.Market().AppendRecord(nil, r, changeRequest)
	if err != nil {
		w.violated("the change %+v cannot be proposed: %v", r, err)
		return
	}
	if !l.v.ProposeRecord(parts) {
		return // the leader is busy
	}
	w.say(l.id, "is asked for %+v", r)
	c.proposed, c.awaited = c.proposed+1, w.newestNumber
	c.nextAt = now + c.rng.Int64N(1+int64(c.proposed)*4*w.pace)
	for _, n := range c.newcomers {
		n.nextAt = now // so that their orders meet the change on its way
	}
}

// draw adds what is missing, mostly, and otherwise changes or removes something.
func (c *changes) draw() book.Record {
	rng, op := c.rng, book.OpPut
	name, firm, sender := pick(rng, addedInstruments), pick(rng, addedFirms), pick(rng, addedSenders)
	session := logon.FIXSession{Sender: sender, Target: venue, MayReset: true}
	kind := rng.IntN(6)
	switch {
	case !c.firms[firm] && rng.IntN(8) > 0:
		kind = 0
	case c.sessions[session.Name()] == "":
		kind = 1
	case c.instruments[name] == nil:
		kind = 2
	case kind == 0 || rng.IntN(6) == 0:
		op = book.OpRemove
	}
	switch kind {
	case 0:
		return book.ParticipantChange{ParticipantSpec: book.ParticipantSpec{Name: firm}, Op: op}
	case 1:
		return book.SessionChange{Op: op, SessionSpec: book.SessionSpec{
			Name: session.Name(), Protocol: book.FIX, Participant: firm, Flags: session.Flags(), Settings: session.Text(),
		}}
	}
	return book.InstrumentChange{Op: op, InstrumentSpec: book.InstrumentSpec{
		Name: name, Tick: pick(rng, addedTicks), Lot: pick(rng, addedLots),
	}}
}

// finish is called when all is mended. Each newcomer that has a session must get all its reports,
// and be able to use the present tick and lot. The others must be logged out.
func (c *changes) finish() {
	if c == nil || c.w.fail != nil {
		return
	}
	for _, n := range c.newcomers {
		n.proving = true
	}
	for _, n := range c.newcomers {
		if !c.w.wait(c.w.settlePatience(), func() bool { return n.unsettled() == "" }) {
			c.w.violated("%s %s", n.name, n.unsettled())
		}
	}
	c.w.settle("the newcomers have traded")
	c.checkEnded(c.w)
}
