package book

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
)

// The stories in testdata are told in lines of commands, and what follows from them:
//
//	open [orders=N] [ids=N] [nodes=N] [qty=N] [channels=N] [sessions=N] [pieces=N]
//	                                            a market with ABC (tick 100, lot 1) and XYZ (tick 1, lot 10), FIRM, sessions A and B (FIX) logged on, in
//	                                            market hours; `open closed`: nothing in it; pieces: so many orders of a sweep end at a time
//	apply                                       one command a line:
//	  list SYMBOL tick=N lot=N | participant NAME | session NAME of=FIRM [ouch] [cod] [mayreset] | system CODE | halt SYMBOL | resume SYMBOL | tick
//	  put|add|change|remove instrument NAME [tick=N] [lot=N] [symbol=S] [decimals=N] [quantity_decimals=N] [reference=N] [base=C] [quote=C] | … participant NAME [group=G]
//	  … session NAME [of=FIRM] [ouch] [drop] [mayreset] [reset=RULE] [settings=TEXT] | … operator NAME [settings=TEXT]
//	  halt - | resume - (the whole market); a digit in place of a session's name is its number, which may be retired
//	  behaviour N | new-day SESSION [reset]
//	  operate cancel-participant|cancel-session|cancel-all|block|unblock|disconnect NAME [SYMBOL] (NAME "-": none)
//	  participant NAME with=OTHER (of its group) | exchange-cancel [NAME] [SYMBOL] [buy|sell] | at N (the time of what follows, ns)
//	  A enter ID SIDE QTY@PRICE|QTY@market|QTY@best [SYMBOL] [ioc|fok|gtc|gtd=N] [post|slide|aon|hidden] [show=N] [min=N] [reason=N] [budget=N]
//	          [stop=N] [trail=N] [stp=newest|oldest|both|decrement]    (@best: market-to-limit; with stop or trail: a stop, with a price a stop-limit)
//	  A status ID ORIG | A status-all ID [SYMBOL] [buy|sell] | enter … possresend | session … drop
//	  A mass-cancel ID session|participant [SYMBOL] [buy|sell]
//	  A cancel ID ORIG | A replace ID ORIG QTY@PRICE [requeue] | A reduce ORIG QTY      (ID "-": none)
//	  with is=buy|sell (of ABC), order=N: what the order must be; says=tif,conditions,stp,min,show: what a replace says of the order, in the words of enter
//	  A logon [seq=N] [expect=N] [reset] [possdup] [heartbeat=N] | A message [code=C] [next=N] [reset] [reason=N] | A disconnect | A cancel-session
//	  with seq=N and epoch=N in place of the expected ones
//	  of a session of OUCH: O enter NUMBER …, O replace NUMBER ORIG …, O cancel ORIG TOTAL, O modify ORIG QTY code=S|T|E,
//	  O control NUMBER code=C|D|E [SYMBOL] [like=LETTER] [of=CHANNEL], O message code=Q; with back=TEXT behind the number, side=LETTER,
//	  tag=N the gateway's reject code, raw=N a price in 1/10,000; a NUMBER of a channel is CHANNEL/NUMBER, and O message code=Q has channel=CHANNEL
//	  phase SYMBOL continuous|closed|opening|closing|intraday | enter … on-open|on-reopen|on-close | leader SECOND (what is due then)
//	  calendar|rules|limits NAME [FIELD=VALUE …] | cancel-trade MATCH [FIELD=VALUE …], with the fields of the records
//	  deposit|withdraw ID PARTICIPANT AMOUNT CURRENCY | end-funds PARTICIPANT     (the market's currency is USD)
//	balances                                    all balances and supplies
//	exposure                                    each participant's figures, and its position in ABC
//	book [SYMBOL]                               the orders as they would trade, what is shown of them if not all; then those that wait elsewhere
//	best [SYMBOL]                               the best bid and the best offer
//	depth N [SYMBOL]                            the N best prices that are shown
//	statistics [SYMBOL]                         the day's trades
//	units                                       those of ABC under all revisions, in units
//	preview                                     what the record in the next line would do
//	reference                                   the reference data
//	sessions                                    their numbers
//	restore                                     goes on with the market restored from a snapshot
//
// A word that is not in this list fails the story.
func TestStories(t *testing.T) {
	datadriven.Walk(t, "testdata/stories", func(t *testing.T, path string) {
		s := &story{t: t}
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			s.t = t
			return s.run(d)
		})
	})
}

type story struct {
	t      *testing.T
	m      *Market
	limits Limits
	now    int64
}

func (s *story) run(d *datadriven.TestData) string {
	switch d.Cmd {
	case "open":
		s.open(d)
		return ""
	case "apply":
		var out strings.Builder
		for line := range strings.SplitSeq(strings.TrimSpace(d.Input), "\n") {
			if strings.Contains(strings.TrimSpace(d.Input), "\n") {
				fmt.Fprintf(&out, "> %s\n", line)
			}
			for _, e := range s.play(strings.Fields(line)) {
				out.WriteString(s.event(&e) + "\n")
			}
		}
		return out.String()
	case "book":
		symbol := "ABC"
		if len(d.CmdArgs) == 1 {
			symbol = d.CmdArgs[0].Key
		}
		return s.book(symbol)
	case "best":
		return s.best(d)
	case "depth":
		return s.depth(d)
	case "statistics":
		symbol := "ABC"
		if len(d.CmdArgs) == 1 {
			symbol = d.CmdArgs[0].Key
		}
		v := s.m.Statistics(s.instrument(symbol))
		return fmt.Sprintf("last %d@%d open=%d high=%d low=%d trades=%d volume=%d notional=%d\n",
			v.LastQty, v.Last, v.Open, v.High, v.Low, v.Trades, v.Volume, v.NotionalLo)
	case "balances":
		return s.balances()
	case "ledger":
		return s.ledgerRows()
	case "exposure":
		return s.exposure()
	case "units":
		return fmt.Sprintf("%+v\n", s.m.StatisticsInUnits(s.instrument("ABC")))
	case "preview":
		return fmt.Sprintf("%+v\n", s.m.Preview(s.record(strings.Fields(d.Input))))
	case "reference":
		return s.reference()
	case "sessions":
		return s.sessions()
	case "restore":
		return s.restore()
	}
	s.t.Fatalf("%s: unknown word %q", d.Pos, d.Cmd)
	return ""
}

func (s *story) open(d *datadriven.TestData) {
	s.limits = Limits{Orders: 16, ClientIDs: 64, PriceNodes: 1000, Instruments: 3, Participants: 2, Sessions: 4}
	closed, pieces := false, 0
	for _, a := range d.CmdArgs {
		n := 0
		if len(a.Vals) == 1 {
			n = s.number(a.Vals[0])
		}
		switch a.Key {
		case "orders":
			s.limits.Orders = n
		case "ids":
			s.limits.ClientIDs = n
		case "nodes":
			s.limits.PriceNodes = n
		case "sessions":
			s.limits.Sessions = n
		case "participants":
			s.limits.Participants = n
		case "channels":
			s.limits.Channels = n
		case "qty":
			s.limits.MaxQty = int64(n)
		case "pieces":
			pieces = n
		case "closed":
			closed = true
		default:
			s.t.Fatalf("%s: unknown word %q", d.Pos, a.Key)
		}
	}
	s.m = NewMarket(s.limits)
	if pieces > 0 {
		s.m.sweeps.sizes = sizes{piece: pieces, end: 1}
	}
	s.now = 1_000_000
	if closed {
		return
	}
	for _, line := range []string{
		"list ABC tick=100 lot=1", "list XYZ tick=1 lot=10", "participant FIRM", "session A of=FIRM", "session B of=FIRM mayreset cod", "system Q",
		"A logon", "B logon",
	} {
		s.apply(s.command(strings.Fields(line)))
	}
}

func (s *story) apply(c Command) []Event {
	s.now++
	c.Time = s.now
	// What a story says goes through the codec too: the replicas see nothing else.
	var decoded Command
	if n, err := DecodeCommand(c.AppendTo(nil), &decoded); err != nil || n == 0 || decoded != c {
		s.t.Fatalf("command %+v came back as %+v: %v", c, decoded, err)
	}
	events := s.m.Apply(&decoded, nil)
	if err := s.m.check(); err != nil {
		s.t.Fatalf("after %v: %v", c.Kind, err)
	}
	return events
}

func (s *story) number(text string) int {
	n, err := strconv.Atoi(text)
	if err != nil {
		s.t.Fatalf("%q is no number", text)
	}
	return n
}

func name(s string) (id ClientID) {
	if s != "-" && copy(id[:], s) < len(s) {
		panic("id too long: " + s)
	}
	return id
}
