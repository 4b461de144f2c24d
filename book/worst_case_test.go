package book

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
)

// This file searches for the requests with which one firm can cause the most work. A plan is a list
// of bursts, and a burst is many requests of one kind. The search plays a plan, and counts the
// orders that each command examines and the events that it produces. It compares both counts with
// the bounds in contributing/book.md. The count of events also bounds a command's memory.

// burstLen is the number of bytes that encode a burst. The bytes select the kind of request, the
// sender, the side, the price, the quantity, the conditions, the number of requests, and the number
// of Ticks that follow.
const burstLen = 8

// The test stops executing a plan (a list of requests) after planCommands commands, or after
// planEvents events.
const planCommands, planEvents = 30_000, 100_000

// cost counts the orders and levels that a command examines, and the events that it produces. It
// also serves as a bound on these counts.
type cost struct{ looked, events int }

// eventsPerFill counts one event for each of the two orders, and one for an iceberg's next part. It
// does not count drop copies.
const eventsPerFill = 3

var costBounds = map[string]cost{
	// Three checks examine the displayed book: for the order's size, its value and its buying
	// power.
	"refused request": {3 * maxKnownLevels, expireByAny + 2},
	// A request may use the whole budget for matching work, and may also run the checks of its
	// size, value and buying power. If it starts a call phase, it also cancels the first batch of
	// the orders that this phase does not allow.
	"request": {savedSteps + 6*maxKnownLevels + pieceSteps, eventsPerFill*savedSteps/fillSteps + 256},
	"64 requests": {savedSteps + 64*(commandSteps+6*maxKnownLevels) + 4*pieceSteps,
		eventsPerFill*(savedSteps+64*commandSteps)/fillSteps + 64*8},
	// A Tick continues unfinished work. It may first search among the all-or-none orders, and then
	// match the order that it finds.
	"piece": {mostAllOrNone + retryingFirms*(retrySteps+mostAllOrNone+MaxFillsAtOnce) + 2*savedSteps, eventsPerFill*MaxFillsAtOnce + 2048},
}

var worstCaseLimits = Limits{Orders: 1 << 15, ClientIDs: 1 << 16, PriceNodes: 1 << 13, Instruments: 2, Participants: 3, Sessions: 8}

// These are the sessions of three firms. WORST has a session for each protocol, FUNDED is
// pre-funded, and OTHER is an ordinary firm.
const (
	worstFIX uint16 = 1 + iota
	worstOUCH
	fundedFIX
	otherFIX
	worstWeb
	fundedWeb
)

// attack executes plans, which are encoded lists of requests, and records their highest costs.
type attack struct {
	m                *Market
	out              []Event
	commands, events int
	now              int64
	recent           []cost     // the costs of the current group of up to 64 consecutive requests
	ids              []ClientID // the client order ids of the orders that worstFIX has entered
	// worst is the highest fraction of a bound that any command has used. The field what describes
	// that case.
	worst float64
	what  string
	most  map[string]cost
}

func (a *attack) begin() {
	if a.m == nil {
		a.m, a.most = InitialMarket(worstCaseLimits), map[string]cost{}
	} else {
		a.m = a.m.Renewed()
	}
	a.commands, a.events, a.now, a.recent, a.ids, a.worst, a.what = 0, 0, second, a.recent[:0], a.ids[:0], 0, ""
	for _, c := range []Command{
		{Kind: RaiseBehaviour, Code: NewestVersion}, {Kind: ListInstrument, ClientID: name("ABC"), Price: 100, Qty: 1},
		{Kind: AddParticipant, ClientID: name("WORST")}, {Kind: AddParticipant, ClientID: name("FUNDED")},
		{Kind: AddParticipant, ClientID: name("OTHER")},
		{Kind: AddSession, ClientID: name("W"), OrigID: name("WORST"), Protocol: FIX},
		{Kind: AddSession, ClientID: name("O"), OrigID: name("WORST"), Protocol: OUCH},
		{Kind: AddSession, ClientID: name("F"), OrigID: name("FUNDED"), Protocol: FIX},
		{Kind: AddSession, ClientID: name("X"), OrigID: name("OTHER"), Protocol: FIX}, {Kind: SystemEvent, Code: 'Q'},
		{Kind: Logon, Session: worstFIX, InSeq: 1}, {Kind: Logon, Session: worstOUCH, Protocol: OUCH},
		{Kind: Logon, Session: fundedFIX, InSeq: 1}, {Kind: Logon, Session: otherFIX, InSeq: 1},
	} {
		a.m.Apply(&c, nil)
	}
	a.propose(APIKeyChange{APIKey: APIKey{"w", "WORST", "{}"}})
	a.propose(APIKeyChange{APIKey: APIKey{"f", "FUNDED", "{}"}})
	a.propose(exempt("WORST"))
	a.propose(exempt("OTHER"))
	a.propose(Transfer{"1", "FUNDED", "USD", "20000", false, "USD", "", false, false})
}

func (a *attack) propose(r Record) {
	parts, _ := a.m.AppendRecord(nil, r, 0)
	for i := range parts {
		a.out = a.m.Apply(&parts[i], a.out[:0])
	}
}

func (a *attack) spent() bool {
	return a.commands >= planCommands || a.events >= planEvents || a.worst > 1
}

// play executes a plan, which is an encoded list of bursts of requests, in a new market.
func (a *attack) play(plan []byte) {
	a.begin()
	for burst := range slices.Chunk(plan[:len(plan)/burstLen*burstLen], burstLen) {
		for i := 0; i < 1<<(burst[6]%14) && !a.spent() && a.send(burst, i); i++ {
		}
		for range 1 << (burst[7] % 8) >> 1 {
			if a.m.Unfinished() != 0 && !a.spent() {
				a.apply(Command{Kind: Tick})
			}
		}
	}
}

// send sends request number i of a burst, which is a series of requests of one kind. It returns
// false if further requests of that burst would be useless.
func (a *attack) send(burst []byte, i int) bool {
	who, conditions := burst[1], burst[5]
	c := Command{Kind: Enter, Session: [...]uint16{worstFIX, worstFIX, worstOUCH, fundedFIX, otherFIX, worstWeb, fundedWeb}[who%7],
		Instrument: 1, Side: Side(burst[2] & 1), ClientID: name(fmt.Sprint("o", a.commands)), TIF: GoodTillCancel,
		Price: [...]int64{1, 9_990, 10_000, 10_010, 30_000}[burst[3]%5] + int64(i)*[...]int64{0, 0, 1, -1}[burst[3]/64],
		Qty:   [...]int64{1, 2, 3, 1000, 4000, 5000, 1 << 20, MaxShares}[burst[4]%8]}
	if conditions&3 == 0 {
		c.SelfTrade = SelfTrade(conditions / 4 % uint8(selfTrades))
	}
	switch burst[0] % 24 {
	case 0, 1:
	case 2, 3:
		c.Display = (c.Qty + MaxIcebergParts - 1) / MaxIcebergParts
	case 4:
		c.Conditions = Hidden
	case 5, 6:
		c.Conditions = AllOrNone
	case 7:
		c.TIF = FillOrKill
	case 8:
		c.MinQty = (c.Qty + 1) / 2
	case 9:
		c.Type, c.Price, c.TIF = MarketOrder, 0, Day
	case 10:
		c.Type, c.StopPrice, c.Price = Stop, c.Price, 0
	case 11:
		c.Type, c.StopPrice, c.Conditions = StopLimit, c.Price, Conditions(conditions)&AllOrNone
	case 12:
		c.Type, c.StopPrice, c.Trail, c.Price = TrailingStop, c.Price, 1+int64(conditions)*40, 0
	case 13:
		c.Type, c.Price = MarketToLimit, 0
	case 14:
		c.Type, c.TIF, c.Price = Budget, FillOrKill, c.Price*c.Qty
	case 15:
		c.Conditions, c.TIF, c.Expire = PostOnlySlide, GoodTillDate, a.now+second
	case 16:
		c.Session, c.Type, c.TIF = worstWeb+uint16(who&1), MarketOrder, ImmediateOrCancel
		c.NextIn, c.Price, c.Qty = uint64(c.Price*c.Qty*100), 0, 0
	case 17:
		c.TIF = OnClose
	case 18, 19:
		if len(a.ids) == 0 {
			return false
		}
		c.Kind, c.Session, c.Instrument, c.OrigID = [...]CommandKind{Replace, Reduce}[burst[0]&1], worstFIX, 0, a.ids[i%len(a.ids)]
	case 20:
		c.Kind, c.Session, c.Code = MassCancel, worstFIX, 'P'
	default:
		a.operate(burst[0]%24, conditions)
		return false
	}
	c.Epoch = 1
	switch c.Session {
	case worstFIX:
		if c.Kind == Enter {
			a.ids = append(a.ids, c.ClientID)
		}
	case worstOUCH:
		c.Protocol, c.InSeq = OUCH, a.m.Session(worstOUCH).NextIn
		c.ClientID = NumberID(uint32(c.InSeq))
	case worstWeb, fundedWeb:
		c.Protocol = Web
	}
	a.apply(c)
	return true
}

// operate performs an action of an operator or of the calendar, such as a change of phase, or
// advances the time.
func (a *attack) operate(kind, which byte) {
	switch {
	case kind == 21:
		a.apply(Command{Kind: SetPhase, Instrument: 1, Code: which % byte(PhaseVolatilityCall)})
	case kind == 22:
		a.propose(InstrumentRules{"ABC", "", InstrumentLimits{DynamicCorridor: int64(which&1) * 500, Collar: int64(which&2) * 500, MaxValue: 1 << 50}})
	case which%4 == 0:
		a.apply(Command{Kind: Operate, Code: OperateBlock, OrigID: name("FUNDED")})
	case which%4 == 1:
		a.apply(Command{Kind: TradingAction, Instrument: 1, Code: "HT"[which/4%2]})
	case which%4 == 2:
		a.apply(Command{Kind: NewDay, ClientID: name("NEXT")})
	default:
		a.now += 2 * second
	}
}

func (a *attack) apply(c Command) {
	for a.m.Opening() && c.Kind != Tick { // like a leader, finish opening the new day first
		a.apply(Command{Kind: Tick})
	}
	c.Time = a.now
	before, levels := a.m.work.looked, a.m.orders.Of(1)[Buy].Levels+a.m.orders.Of(1)[Sell].Levels
	a.out = a.m.Apply(&c, a.out[:0])
	used := cost{int(a.m.work.looked - before), len(a.out)}
	a.commands, a.events = a.commands+1, a.events+used.events
	switch c.Kind {
	case Enter, Replace, Reduce:
	case SetPhase, Tick:
		used.looked = max(used.looked-2*int(levels), 0) // computing an auction price has its own bound
		fallthrough
	default:
		a.recent = a.recent[:0] // most other commands end a log entry, so restart the count of 64 requests
		a.judge("piece", used)
		return
	}
	if slices.ContainsFunc(a.out, func(e Event) bool { return e.Kind == Rejected || e.Kind == CancelRejected }) {
		a.judge("refused request", used)
	}
	a.judge("request", used)
	a.recent = append(a.recent, used)
	if len(a.recent) == 64 {
		var sum cost
		for _, c := range a.recent {
			sum = cost{sum.looked + c.looked, sum.events + c.events}
		}
		a.judge("64 requests", sum)
		a.recent = a.recent[:0]
	}
}

func (a *attack) judge(kind string, used cost) {
	bound, most := costBounds[kind], a.most[kind]
	a.most[kind] = cost{max(most.looked, used.looked), max(most.events, used.events)}
	if share := max(float64(used.looked)/float64(bound.looked), float64(used.events)/float64(bound.events)); share > a.worst {
		a.worst, a.what = share, fmt.Sprintf("a %s costs %+v, and the bound is %+v", kind, used, bound)
	}
}

// searchWorstCase mutates the most costly plans (encoded lists of requests), until goesOn returns
// false or a plan exceeds a bound. The parameter first has the plans to start with. For each kind
// of cost, it keeps the worst plan so far. In a tie, it prefers the plan with fewer commands.
func searchWorstCase(seed uint64, first []string, goesOn func(plans int) bool) (most map[string]cost, err error) {
	type champion struct {
		plan           []byte
		used, commands int
	}
	r, a := rand.New(rand.NewPCG(seed, 59)), new(attack)
	random := func(n int) (b []byte) {
		for range n * burstLen {
			b = append(b, byte(r.Uint32()))
		}
		return b
	}
	kinds, most := []string{"refused request", "request", "64 requests", "piece"}, map[string]cost{}
	champions := make([]champion, 2*len(kinds))
	for plans := 0; goesOn(plans); plans++ {
		plan, other := slices.Clone(champions[r.IntN(len(champions))].plan), champions[r.IntN(len(champions))].plan
		switch at, k := r.IntN(len(plan)/burstLen+1)*burstLen, r.IntN(8); {
		case len(plan) == 0 || len(plan) > 12*burstLen || k == 0:
			plan = random(2 + r.IntN(4))
		case k < 4:
			plan = slices.Insert(plan, at, random(1+r.IntN(2))...)
		case k == 4:
			plan = append(plan[:at], other[r.IntN(len(other)/burstLen+1)*burstLen:]...)
		default:
			for range 1 + r.IntN(3) {
				plan[r.IntN(len(plan))] = byte(r.Uint32())
			}
		}
		if plans < len(first) {
			plan = planOf(first[plans])
		}
		clear(a.most)
		a.play(plan)
		if a.worst > 1 {
			return most, fmt.Errorf("plan %d, %q: %s", plans, plan, a.what)
		}
		for i := range champions {
			kind, best := kinds[i/2], &champions[i]
			most[kind] = cost{max(most[kind].looked, a.most[kind].looked), max(most[kind].events, a.most[kind].events)}
			if used := [...]int{a.most[kind].looked, a.most[kind].events}[i%2]; used > best.used || used == best.used && a.commands <= best.commands {
				*best = champion{plan, used, a.commands}
			}
		}
	}
	return most, nil
}

// TestWorstCase searches for requests whose cost exceeds the bounds. It tries 150 plans (lists of
// requests), or searches for an hour with WORST_CASE_FOR=1h. A long search takes a new seed every
// 2,000 plans. Only odd seeds start from the costly plans in knownWorst.
func TestWorstCase(t *testing.T) {
	length, _ := time.ParseDuration(os.Getenv("WORST_CASE_FOR"))
	for seed, end := uint64(1), time.Now().Add(length); seed == 1 || time.Now().Before(end); seed++ {
		played, known := 0, slices.Sorted(maps.Values(knownWorst))
		if seed%2 == 0 {
			known = nil
		}
		most, err := searchWorstCase(seed, known, func(plans int) bool {
			played = plans
			return plans < 150 || plans < 2000 && time.Now().Before(end)
		})
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		t.Logf("seed %d, %d plans: %+v", seed, played, most)
		if most["request"].events < savedSteps/fillSteps {
			t.Errorf("seed %d: no request used the budget: %+v", seed, most)
		}
	}
}

// knownWorst holds series of requests that are known to be costly. Each group of burstLen numbers
// encodes many requests of one kind.
var knownWorst = map[string]string{
	"icebergs":               "2 0 1 2 3 1 6 0, 0 0 0 2 6 1 0 7",
	"fill-or-kill":           "2 0 1 2 3 1 2 0, 7 0 0 2 4 1 0 3",
	"all-or-none, far":       "5 0 1 4 1 1 13 0, 5 0 0 0 0 1 13 0, 0 4 1 2 0 1 4 3",
	"all-or-none, crossing":  "5 0 1 0 1 1 10 0, 5 0 0 4 2 1 10 7, 0 4 1 2 0 1 4 7",
	"a chain of stops":       "0 0 1 130 0 1 12 0, 10 0 0 130 0 1 12 0, 0 4 0 2 0 1 0 7",
	"trailing stops":         "0 0 1 130 0 1 10 0, 12 0 1 0 0 1 12 0, 0 4 0 4 0 1 9 7",
	"funds of a blocked one": "0 0 1 130 0 1 13 0, 23 0 0 0 0 0 0 3, 16 1 0 4 6 1 3 0",
	"a close, and a new day": "17 0 0 2 0 1 12 0, 17 4 1 2 0 1 12 0, 21 0 0 0 0 3 0 2, 21 0 0 0 0 1 0 7, 23 0 0 0 0 2 0 7",
}

func planOf(text string) (plan []byte) {
	for number := range strings.FieldsSeq(strings.ReplaceAll(text, ",", "")) {
		var b byte
		fmt.Sscan(number, &b)
		plan = append(plan, b)
	}
	return plan
}

func FuzzWorstCase(f *testing.F) {
	for _, text := range knownWorst {
		f.Add(planOf(text))
	}
	a := new(attack)
	f.Fuzz(func(t *testing.T, plan []byte) {
		a.play(plan)
		if a.worst > 1 {
			t.Fatal(a.what)
		}
		if err := a.m.checkExposure(); err != nil {
			t.Fatal(err)
		}
		climb(int(a.worst * 8))
	})
}

var climbed [8]int

// climb turns the cost of a fuzz input into code coverage. The argument is that cost, in eighths of
// its bound. So the fuzzer keeps an input that reaches a further eighth.
func climb(eighths int) {
	for i := range min(1<<eighths, 255) { // the fuzzer distinguishes loop counts only by powers of 2
		climbed[i%len(climbed)]++
	}
}
