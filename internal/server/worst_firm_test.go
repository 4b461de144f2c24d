package server

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"exchange/book"
	"exchange/internal/config"
	"exchange/internal/testnet"
)

// This file searches for the requests with which one firm can delay another firm the most, on the
// whole path through FIX, the inbox, the stream and the book. A plan is a few bursts of requests,
// mostly from the firm WORST in the instrument ABC. Meanwhile the firm OTHER sends one order at a
// time, in ABC and in DEF. The search counts the work that is applied between each of those orders
// and its answer, and compares that with the bounds in docs/reference/limits.md.
// book/worst_case_test.go does a similar search within one entry.

// burst is a series of requests. The field kind is an index into burstKinds, or -1 for the trade
// that ends a scenario. The field times is the number of requests.
type burst struct{ kind, times int }

// burstKinds lists the kinds of request. The function fields returns the FIX fields of request i of
// a burst. The requests of the firm LARGE stand for a legitimate large order.
var burstKinds = []struct {
	name, sender, msgType string
	most                  int
	fields                func(i int) string
}{
	{"icebergs", "W1", "D", 200, same("55=ABC|54=2|38=1000|111=1|40=2|44=10")},
	{"offers", "W1", "D", 8000, same("55=ABC|54=2|38=1|40=2|44=10")},
	{"large buys", "W1", "D", 50, same("55=ABC|54=1|38=900000|40=2|44=10|59=3")},
	{"fill-or-kill buys", "W1", "D", 4000, same("55=ABC|54=1|38=5000|40=2|44=10|59=4")},
	{"fill-or-kill stops", "W1", "D", 60_000, same("55=ABC|54=1|38=5000|40=4|44=10|99=10|59=4")},
	{"scattered stops", "W1", "D", 8000, func(i int) string { return fmt.Sprintf("55=ABC|54=1|38=1|40=3|99=%d", 20+i) }},
	{"scattered offers", "W1", "D", 8000, func(i int) string { return fmt.Sprintf("55=ABC|54=2|38=1|40=2|44=%d", 20+i) }},
	{"trailing stops", "W1", "D", 2000, same("55=ABC|54=2|38=1|40=P|18=a|211=5|99=1")},
	{"mass cancels of nothing", "W2", "q", 3000, same("530=1|55=DEF")},
	{"mass cancels of one side", "W2", "q", 3000, same("530=7|54=1|1=none")},
	{"another firm's large buy", "L", "D", 1, same("55=ABC|54=1|38=900000|40=2|44=10|59=3")},
}

func same(fields string) func(int) string { return func(int) string { return fields } }

// firmsPlan is one scenario: the bursts of requests, and the replica at which all clients are
// connected.
type firmsPlan struct {
	gateway int
	bursts  []burst
	// The field cancelOnDisconnect applies to all sessions.
	cancelOnDisconnect bool
}

func (p firmsPlan) String() string {
	text := fmt.Sprint("at replica ", p.gateway)
	for _, b := range p.bursts {
		text += fmt.Sprintf(", %d %s", b.times, burstKinds[b.kind].name)
	}
	return text
}

// delay measures how long an order waits for its answer, by the commands that are applied
// meanwhile. Large work, such as matching a huge order, is done in pieces of at most 32,768 steps,
// one piece for each Tick command. The field pieces counts the Tick commands. The field commands
// counts the other commands, except Gateway commands. Each of those other commands allows 1,024
// further steps.
type delay struct{ pieces, commands int }

// delayBounds has the longest allowed delay for an order of the firm OTHER, by instrument. The
// first value applies at a follower, and the second at the leader.
var delayBounds = map[string][2]delay{
	"DEF": {{24, 1400}, {6, 4 * 64}},
	"ABC": {{256, 256 * 64}, {256, 256 * 64}},
}

// contest runs one scenario in a simulated cluster.
type contest struct {
	*virtualCluster
	plan    firmsPlan
	clients map[string]*fixPeer
	sent    int
	// The field applied counts the work since the start. The field asked has that count from the
	// moment when OTHER sent its current order.
	applied, asked delay
	symbol         string
	// The map most has the longest delay by instrument. The field fault is empty, or describes an
	// exceeded bound or a rejected order of OTHER.
	most  map[string]delay
	fault string
}

// newContest returns a contest with room for the largest plan.
func newContest(t *testing.T, plan firmsPlan) *contest { return newContestOfSize(t, plan, 1<<18) }

// newContestOfSize returns a contest with room for so many orders, and for twice as many ids.
func newContestOfSize(t *testing.T, plan firmsPlan, orders int) *contest {
	s := &contest{plan: plan, clients: map[string]*fixPeer{}, most: map[string]delay{}}
	firms := map[string]string{"W1": "WORST", "W2": "WORST", "X": "OTHER", "L": "LARGE"}
	senders := []string{"W1", "W2", "X", "L"}
	s.virtualCluster = newVirtualCluster(t, allServe, func(c *VirtualConfig) {
		cfg := c.Config
		cfg.Participants, cfg.FIXSessions, cfg.OUCHAccounts = []string{"WORST", "OTHER", "LARGE"}, nil, nil
		cfg.Instruments = append(slices.Clone(cfg.Instruments), cfg.Instruments[0])
		cfg.Instruments[1].Symbol = "DEF"
		for _, sender := range senders {
			cfg.FIXSessions = append(cfg.FIXSessions,
				config.FIXSession{Sender: sender, Target: "EX", Username: "user", Participant: firms[sender],
					CancelOnDisconnect: plan.cancelOnDisconnect})
		}
		usual := config.Default().Limits
		cfg.Limits.InboxCommands, cfg.Limits.BatchCommands = usual.InboxCommands, usual.BatchCommands
		cfg.Limits.LogBytes, cfg.Limits.ClientIDs, cfg.Limits.ReportsPerSession = 1<<22, 2*orders, 1<<16
		c.Limits.Orders, c.Limits.ClientIDs, c.Limits.PriceNodes = orders, 2*orders, 1<<12
		if cfg.ID == plan.gateway {
			c.Applied = s.count
		}
	})
	for _, sender := range senders {
		s.clients[sender] = s.logOn(plan.gateway, sender, 1)
	}
	return s
}

func (s *contest) count(c *book.Command, _ []book.Event) {
	if c.Kind == book.Tick {
		s.applied.pieces++
	} else if c.Kind != book.Gateway {
		s.applied.commands++
	}
}

// turn runs one step of the cluster. The firm OTHER then sends its next order if its last order has
// been answered.
func (s *contest) turn() {
	s.step()
	other := s.clients["X"]
	if s.symbol != "" {
		s.judge(other.got)
	}
	if s.symbol == "" || bytes.Contains(other.got, []byte("\x01150=4\x01")) {
		s.sent++
		s.asked, s.symbol, other.got = s.applied, [...]string{"ABC", "DEF"}[s.sent%2], nil
		s.ask(other)
	}
	for _, sender := range []string{"W1", "W2", "L"} {
		s.clients[sender].got = nil
	}
}

// ask sends the next order of the firm OTHER, which will end as cancelled. The order in DEF rests
// until its cancel, so it needs room in the book's tables. The order in ABC is IOC instead. It may
// have to wait for other matching in ABC, and a separate cancel would remove it from that queue,
// and so end the measured delay early.
func (s *contest) ask(other *fixPeer) {
	if s.symbol == "ABC" {
		other.send("D", fmt.Sprintf("11=x%d|55=ABC|54=1|38=1|40=2|44=1|59=3|60=%s", s.sent, other.now()))
		return
	}
	other.send("D", fmt.Sprintf("11=x%d|55=DEF|54=1|38=1|40=2|44=1|60=%s", s.sent, other.now()))
	other.send("F", fmt.Sprintf("11=y%d|41=x%[1]d|55=DEF|54=1|60=%s", s.sent, other.now()))
}

// judge compares the delay of the firm OTHER's current order with its bound.
func (s *contest) judge(answers []byte) {
	if _, text, refused := bytes.Cut(answers, []byte("\x01150=8\x01")); refused || bytes.Contains(answers, []byte("share")) {
		s.fault = fmt.Sprintf("an order in %s is refused: %q", s.symbol, text)
		return
	}
	waited := delay{s.applied.pieces - s.asked.pieces, s.applied.commands - s.asked.commands}
	bound := delayBounds[s.symbol][0]
	if s.plan.gateway == s.leader() {
		bound = delayBounds[s.symbol][1]
	}
	most := s.most[s.symbol]
	s.most[s.symbol] = delay{max(most.pieces, waited.pieces), max(most.commands, waited.commands)}
	if waited.pieces > bound.pieces || waited.commands > bound.commands {
		s.fault = fmt.Sprintf("an order in %s waits for %+v, and the bound is %+v", s.symbol, waited, bound)
	}
}

// play sends each burst when the previous burst has been applied. At the end, it makes a trade that
// triggers the stop orders.
func (s *contest) play() {
	trigger := burst{kind: -1}
	for _, b := range append(slices.Clone(s.plan.bursts), trigger) {
		from := s.clients["W1"]
		if b == trigger {
			from.send("D", "11=s|55=ABC|54=2|38=1|40=2|44=10|60="+from.now())
			from.send("D", "11=b|55=ABC|54=1|38=1|40=2|44=10|60="+from.now())
		} else {
			kind := burstKinds[b.kind]
			from = s.clients[kind.sender]
			for i, now := 0, from.now(); i < b.times; i++ {
				from.send(kind.msgType, fmt.Sprintf("11=w%d|%s|60=%s", from.next, kind.fields(i), now))
			}
		}
		session, _ := s.market().SessionByName(from.name + ">EX")
		for s.market().Session(session).NextIn < uint64(from.next) && s.fault == "" {
			s.turn()
			if from.closed {
				s.t.Fatalf("%v: %s is disconnected", s.plan, from.name)
			}
		}
	}
	for until, turns := s.applied.pieces+300, 0; s.fault == "" && s.applied.pieces < until; turns++ {
		s.turn()
		if turns > 20 && s.market().Unfinished() == 0 {
			return
		}
	}
}

// searchWorstFirm tries the given number of scenarios. It begins with the given scenarios. Each
// later scenario is random, or is a mutation of one that has delayed the firm OTHER the most. It
// returns an error if a delay exceeds its bound, or if an order of OTHER is rejected.
func searchWorstFirm(t *testing.T, first []firmsPlan, plans int) error {
	r := rand.New(rand.NewPCG(1, 78))
	randomBurst := func() burst {
		kind := r.IntN(len(burstKinds))
		return burst{kind, max(burstKinds[kind].most>>(3*(r.IntN(4)/3)), 1)}
	}
	// champions has the two worst scenarios so far, from which the search derives new ones. The
	// first has delayed an order in ABC by the most Tick commands (delay.pieces). The second has
	// delayed an order in DEF by the most other commands.
	var champions [2]firmsPlan
	var records [2]int
	for n := range plans {
		plan := firmsPlan{gateway: 1 + r.IntN(2), bursts: slices.Clone(champions[r.IntN(4)/3].bursts)}
		switch {
		case n < len(first):
			plan = first[n]
		case len(plan.bursts) == 0 || r.IntN(2) == 0:
			plan.bursts = []burst{randomBurst(), randomBurst(), randomBurst()}
		default:
			plan.bursts[r.IntN(len(plan.bursts))] = randomBurst()
		}
		s := newContest(t, plan)
		s.play()
		if s.fault != "" {
			return fmt.Errorf("plan %d, %v: %s", n, plan, s.fault)
		}
		for i, figure := range [2]int{s.most["ABC"].pieces, s.most["DEF"].commands} {
			if figure > records[i] {
				champions[i], records[i] = plan, figure
			}
		}
		t.Logf("plan %d, %v: %+v", n, plan, s.most)
	}
	return nil
}

// knownWorstFirms lists scenarios that have found bugs.
var knownWorstFirms = []firmsPlan{
	{gateway: 1, bursts: []burst{{0, 100}, {2, 1}, {8, 1500}, {9, 1500}}}, // mass cancels while a large order is matched
	{gateway: 2, bursts: []burst{{0, 100}, {2, 1}, {9, 1500}}},
	{gateway: 1, bursts: []burst{{5, 8000}}},           // stops that use up the nodes of the price index
	{gateway: 1, bursts: []burst{{0, 200}, {10, 1}}},   // icebergs that slow down a legitimate large order
	{gateway: 1, bursts: []burst{{0, 5}, {4, 40_000}}}, // stops that can never fill
	{gateway: 2, bursts: []burst{{0, 200}, {3, 4000}}},
}

func TestTheWorstFirmDelaysOthersWithinTheBounds(t *testing.T) {
	if err := searchWorstFirm(t, knownWorstFirms, max(testnet.Share(30), len(knownWorstFirms)-2)); err != nil {
		t.Error(err)
	}
}

func TestTheStatusNamesABusyInstrument(t *testing.T) {
	s := newContest(t, firmsPlan{gateway: 1})
	worst, other := s.clients["W1"], s.clients["X"]
	for _, kind := range []int{0, 0, 0, 0, 0, 2} {
		worst.send("D", fmt.Sprintf("11=w%d|%s|60=%s", worst.next, burstKinds[kind].fields(0), worst.now()))
	}
	s.await("ABC is busy", func() bool { return busyStatus(s.market()).Instruments == 1 })
	other.order("1")
	s.await("the order waits", func() bool { return s.market().Session(3).Waiting == 1 })
	if got := busyStatus(s.market()).Lines(); !slices.Equal(got, []string{"ABC is busy with orders of WORST; 1 in its queue"}) {
		t.Errorf("the status says %q", got)
	}
}
