package book

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// crossing is a market with the OUCH account O, and the FIX sessions A and B.
type crossing struct {
	webStory
	days int
}

func newCrossing(t *testing.T, version int) *crossing {
	limits := Limits{Orders: 256, ClientIDs: 1 << 10, PriceNodes: 1000, Instruments: 1, Participants: 1, Sessions: 3, Channels: 1}
	s := &crossing{webStory: webStory{&story{t: t, limits: limits, m: InitialMarket(limits)}}}
	s.play(fmt.Sprintf("behaviour %d; list ABC tick=100 lot=1; participant FIRM; session O of=FIRM ouch", version))
	s.play("session A of=FIRM; session B of=FIRM; system Q; O logon; A logon; B logon")
	return s
}

// step applies a line of a story. It knows these further lines:
//
//	day [reset]     a whole change of day
//	O resume N      a login that has read the messages up to N
//	S heartbeats    a receipt for all messages, within the connection
//	S closes        an orderly end of the connection
//	... for NAME    a FIX request with an account
//	... order ID    a request with an order id
func (s *crossing) step(line string) (events []Event) {
	words := strings.Fields(line)
	if words[0] == "day" {
		s.days++
		c := s.command(append([]string{"new-day", fmt.Sprint("NEXT", s.days)}, words[1:]...))
		for s.m.FeedSession() != c.ClientID.Text() {
			events = s.m.Apply(&c, events)
			for s.m.Unfinished() != 0 {
				events = s.m.Apply(&Command{Kind: Tick}, events)
			}
		}
		return events
	}
	if request, account, has := strings.Cut(line, " for "); has {
		c := s.command(strings.Fields(request))
		s.m.Apply(&Command{Kind: Describe, Session: c.Session, Epoch: c.Epoch, ClientID: name(AccountField + account + "\x01")}, nil)
		c.Conditions |= Described
		return s.m.Apply(&c, nil)
	}
	if request, id, has := strings.Cut(line, " order "); has {
		c := s.command(strings.Fields(request))
		c.SetOrderID(uint64(s.number(id)))
		return s.m.Apply(&c, nil)
	}
	verb, confirms := map[string]string{"resume": "logon", "heartbeats": "message", "closes": "disconnect"}[words[1]]
	if !confirms {
		return s.m.Apply(new(s.command(words)), nil)
	}
	c := s.command([]string{words[0], verb})
	receipt := Receipt{From: 1, To: s.m.Session(c.Session).NextOut - 1}
	if verb == "logon" {
		receipt.To = uint64(s.number(words[2]))
	}
	c.Confirm(receipt)
	return s.m.Apply(&c, nil)
}

// answers applies the lines, with a restore before each, and returns the reports in short.
func (s *crossing) answers(lines string) string {
	letters := map[EventKind]string{Accepted: "A", Rejected: "J", Cancelled: "C", Replaced: "U", Reduced: "R",
		CancelRejected: "I", Told: "T", MassCancelled: "X", CarriedOver: "again"}
	var got []string
	for line := range strings.SplitSeq(lines, ";") {
		s.m = restored(s.t, s.limits, s.m)
		for _, e := range s.step(line) {
			id := e.ClientID
			clear(id[NumberedLen:])
			if letter := letters[e.Kind]; e.Kind == Told && e.OrderID == 0 {
				got = append(got, "unknown")
			} else if letter != "" {
				got = append(got, letter+":"+idName(&id))
			}
		}
	}
	return strings.Join(got, " ")
}

// crossingCase gives the reports of some requests under the cluster versions 15 and 16.
type crossingCase struct{ name, before, requests, under15, under16 string }

func playCrossings(t *testing.T, cases []crossingCase) {
	for _, c := range cases {
		for version, want := range map[int]string{15: c.under15, 16: c.under16} {
			s := newCrossing(t, version)
			s.answers(c.before)
			if got := s.answers(c.requests); got != want {
				t.Errorf("%s, version %d: got %q, want %q", c.name, version, got, want)
			}
		}
	}
}

// newestCase gives the reports of some requests under cluster version 16 and the newest version.
type newestCase struct{ name, before, requests, under16, newest string }

func playNewest(t *testing.T, cases []newestCase) {
	for _, c := range cases {
		for version, want := range map[int]string{16: c.under16, int(KnownBehaviour()): c.newest} {
			s := newCrossing(t, version)
			s.answers(c.before)
			if got := s.answers(c.requests); got != want {
				t.Errorf("%s, version %d: got %q, want %q", c.name, version, got, want)
			}
		}
	}
}

func TestAResetForgetsUserRefNums(t *testing.T) {
	old := bids(100, 900, "7/100", "7/900")
	playNewest(t, []newestCase{
		{"numbers by the clock", old + "; day reset; O logon", bids(500, 600, 600), "J:500 J:600 J:600", "A:500 A:600"},
		{"the same in a channel", old + "; day reset; O logon", bids("7/500"), "J:7/500", "A:7/500"},
		{"a login that names the new session", old + "; day reset; day; O resume 0", bids(500), "J:500", "A:500"},
		{"a second login", old + "; day reset; O logon; O resume 0", bids(500), "J:500", "A:500"},
		{"no reset", old + "; day; O logon", bids(900), "J:900", "J:900"},
	})
}

func TestALoginOvertakesTheCloseOfTheEndedSession(t *testing.T) {
	const filled = "O enter 1 buy 5@10; A enter a sell 5@10"
	const read = filled + "; O heartbeats"
	playNewest(t, []newestCase{
		{"the close is late", read + "; day reset", "O logon", "again:1", "again:1"},
		{"no receipt covers the fill", filled + "; day reset", "O logon", "again:1", "again:1"},
		{"the client dies before the reset", read + "; O disconnect; day reset", "O logon", "again:1", "again:1"},
		{"the client dies after the reset", read + "; day reset; O disconnect", "O logon", "again:1", "again:1"},
		{"an earlier connection broke", read + "; O disconnect; O logon; day reset", "O logon", "again:1", "again:1"},
		{"the client dies a day later", "day reset; O logon; A logon;" + read + "; O disconnect; day reset", "O logon",
			"again:1", "again:1"},
	})
}

// In later versions, a replica that still runs confirms none either.
func TestAFailedReplicaConfirmsNoExecutionAtAReset(t *testing.T) {
	for code, want := range map[byte]string{GatewayAdvances: "", GatewayCloses: "again:1", GatewayOpens: "again:1"} {
		s := newCrossing(t, contractsVersion)
		s.m.Apply(new(GatewayCommand(GatewayAdopts, 1, GatewayStream{Number: 1})), nil)
		s.m.Apply(new(GatewayCommand(GatewayOpens, 2, GatewayStream{Number: 2})), nil)
		s.answers("O enter 1 buy 5@10; A enter a sell 5@10; O heartbeats")
		s.m.Apply(new(GatewayCommand(code, 1, GatewayStream{Number: 3})), nil)
		if got := s.answers("day reset; O logon"); got != want {
			t.Errorf("gateway command %c: got %q, want %q", code, got, want)
		}
	}
}

// bids returns the lines for equal OUCH orders with the given UserRefNums.
func bids(numbers ...any) string {
	return fmt.Sprintf(strings.Repeat("; O enter %v buy 5@10", len(numbers))[1:], numbers...)
}

func TestUserRefNumsAcrossAChangeOfDay(t *testing.T) {
	low, high := bids(1, 2)+"; day;", bids(501, 502)+"; day;"
	playCrossings(t, []crossingCase{
		{"a late request, then 1", high + bids(503), bids(1, 2, 2), "", "A:1 A:2"},
		{"the same in a channel", bids("7/9") + "; day;" + bids("7/10"), bids("7/1"), "", "A:7/1"},
		{"the new numbers reach a late order", low + bids(3), bids(1, 2, 3), "", "A:1 A:2 C:3 A:3"},
		{"a late request is resent", high + bids(503, 1) + "; O resume 7", bids(503, 1, 2), "", "A:2"},
		{"counting on", low + bids(3), bids(3, 4), "A:4", "A:4"},
		{"a late request, a login, then 1", low + bids(3) + "; O logon", bids(1, 2, 3, 4), "A:4", "A:1 A:2 C:3 A:3 A:4"},
		{"two days are replayed", low + bids(3) + "; O resume 0", bids(1, 2, 3, 4), "A:4", "J:1 J:2 A:4"},
		{"a resend whose answer is replayed", low + "O resume 2", bids(2, 3, 1), "A:2 A:3", "A:3 A:1"},
		{"a resend from the start", high + "O resume 0", bids(501, 502, 503), "A:501 A:502 A:503", "J:501 J:502 A:503"},
		{"a resend without a session", high + "O logon", bids(502), "A:502", "J:502"},
		{"a resend two days later", high + "day; O resume 2", bids(502), "A:502", ""},
		{"a resend after a reset", bids(501) + "; day reset; O logon", bids(501, 1), "A:501", "J:501 A:1"},
		{"a resend of 1, then a new 1", low + "O resume 1", bids(1, 2, 1), "A:1 A:2", "J:1 J:2 A:1"},
		{"another first order", low + "O resume 1", "O enter 1 buy 6@10;" + bids(2), "A:1 A:2", "A:1 A:2"},
		{"a fresh start", low + "O logon", bids(1, 2), "A:1 A:2", "A:1 A:2"},
		{"a start after reading", low + "O resume 1; O heartbeats", bids(1, 2), "A:1 A:2", "A:1 A:2"},
		{"a daily start at 501", bids(501) + "; O closes; day; O logon", bids(501), "A:501", "A:501"},
		{"the same in the old session", bids(501) + "; O closes; day; O resume 0", bids(501), "A:501", "A:501"},
		{"a late request after an upgrade", bids(501) + "; behaviour 16; day", bids(502, 1), "A:502 A:1", "A:502 A:1"},
		{"the morning after an upgrade", bids(1, 2) + "; A enter a sell 5@10; behaviour 16; day; O resume 3", bids(1, 2),
			"A:1 A:2", "A:1 A:2"},
	})
}

// A client follows the manual, while days change and its connection breaks at random points. With
// an even seed it begins at 1 when it reads the start of a day. Each order must be accepted once.
func TestEachOUCHOrderIsExecutedOnceAcrossDays(t *testing.T) {
	for seed := range uint64(200) {
		s, r := newCrossing(t, int(KnownBehaviour())), rand.New(rand.NewPCG(seed, 1))
		type request struct{ number, qty int64 }
		var unanswered, inFlight []request
		var unread []Event
		accepted, read, last, atStart := map[int64]int{}, uint64(1), request{}, int64(0)
		apply := func(line string) {
			for _, e := range s.step(line) {
				if e.Session == 1 && e.OutSeq != 0 {
					unread = append(unread, e)
				}
				if e.Kind == Accepted {
					accepted[e.Qty]++
				}
			}
		}
		for step := 0; step < 400 || len(inFlight) > 0; step++ {
			switch k := r.IntN(20); {
			case k < 3 && step < 400:
				last = request{last.number + 1, last.qty + 1}
				unanswered, inFlight = append(unanswered, last), append(inFlight, last)
			case k < 8 && len(inFlight) > 0:
				apply(fmt.Sprintf("O enter %d buy %d@10", inFlight[0].number, inFlight[0].qty))
				inFlight = inFlight[1:]
			case k < 18 && len(unread) > 0:
				e := unread[0]
				unread, read = unread[1:], e.OutSeq
				unanswered = slices.DeleteFunc(unanswered, func(q request) bool { return e.Kind == Accepted && q.qty == e.Qty })
				if e.Kind == SystemEventOccurred && e.Code == StartOfSystemHours {
					atStart = last.qty
					last.number *= int64(seed % 2)
				}
			case k == 18:
				apply(fmt.Sprint("O resume ", read))
				inFlight = slices.Clone(unanswered)
			case k == 19 && atStart >= 0 && accepted[atStart+1] > 0 && (len(unanswered) == 0 || unanswered[0].qty > atStart):
				apply("day") // no request stays unanswered for a whole day
				atStart = -1
			}
		}
		for qty := range last.qty {
			if accepted[qty+1] != 1 || s.days == 0 {
				t.Fatalf("seed %d: in %d days, order %d is accepted %d times", seed, s.days, qty+1, accepted[qty+1])
			}
		}
	}
}
