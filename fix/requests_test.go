package fix

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"exchange/book"
	"exchange/internal/listing"
)

// upgraded returns a market with the newest cluster version, whose sessions use the FIX version v.
func upgraded(t *testing.T, v *Version, set func(name string, s *SessionConfig)) *trading {
	return startTrading(t, func(name string, s *SessionConfig) {
		s.Version = v
		if set != nil {
			set(name, s)
		}
	})
}

// ask sends a message, and returns the first message that the session then receives.
func (tr *trading) ask(session, msgType, body string) message {
	tr.t.Helper()
	tr.out.Reset()
	tr.send(tr.client(session), msgType, body)
	return tr.first(session)
}

func (m message) lacks(t *testing.T, tags ...int) {
	t.Helper()
	for _, tag := range tags {
		if strings.Contains(string(m), fmt.Sprintf(" %d=", tag)) {
			t.Errorf("%d is in %s", tag, m)
		}
	}
}

const limitOrder = "21=1|55=ABC|40=2|44=10.00|38=10|60=<now>"

// Each request in docs/reference/generated/fix-fields.md must work with only the fields that the
// page marks as required. The requests refer to a resting order. If the page does not require that
// order's ClOrdID, the request has its OrderID instead.
func TestTheRequiredFieldsAreEnough(t *testing.T) {
	values := map[int]string{11: "next", 21: "1", 37: "1", 38: "10", 40: "2", 41: "rests", 54: "1", 55: "ABC",
		60: "<now>", 146: "1", 263: "0", 264: "0", 267: "1", 269: "0", 321: "3", 530: "7", 559: "4", 585: "7", 569: "0",
		295: "1", 296: "1", 298: "4", 301: "2", 304: "1"}
	answers := map[string]string{"D": "35=8 150=0", "F": "35=8 150=4 41=rests", "G": "35=8 150=5 38=10 44=10.00",
		"H": "35=8 37=1 39=0", "V": "35=W 268=1", "c": "35=d 55=ABC", "e": "35=f 326=17", "g": "35=h 340=2",
		"q": "35=r 533=1", "x": "35=y 146=2", "AF": "35=8 37=1 911=1", "BT": "35=BU", "AD": "35=AQ 749=0",
		"i": "35=b 297=0", "Z": "35=b 297=4"}
	for kind, m := range readPage(t) {
		for _, v := range []*Version{FIX42, FIX44, FIX50SP2} {
			if !m.versions[v.Name] || !slices.Equal(m.ways, []string{"in"}) {
				continue
			}
			t.Run(kind+"/"+v.Name, func(t *testing.T) {
				tr, own, tags := upgraded(t, v, nil), maps.Clone(values), slices.Clone(m.required[v.Name])
				tr.ask("A", "D", "11=rests|54=1|"+limitOrder)
				switch kind {
				case "D":
					own[40] = "1" // a market order needs no price
				case "H":
					own[11] = "rests"
				case "i", "Z":
					tags = append(tags, tagQuoteResponseLevel) // Success has no answer otherwise.
				}
				if name, has := map[string]int{"F": 41, "G": 41, "H": 11}[kind]; has && !slices.Contains(tags, name) {
					tags = append(tags, tagOrderID)
				}
				var body []string
				add := func(tag int) {
					value, has := own[tag]
					if !has {
						value = "id"
					}
					body = append(body, fmt.Sprint(tag, "=", value))
				}
				for _, tag := range tags {
					if slices.ContainsFunc(tags, func(count int) bool { return v.InGroup(kind, count, tag) }) {
						continue
					}
					add(tag)
					for _, member := range tags {
						if v.InGroup(kind, tag, member) {
							add(member)
						}
					}
				}
				answer := tr.ask("A", kind, strings.Join(body, "|"))
				if answers[kind] == "" {
					t.Fatal("this test does not know what answers it")
				} else if kind == "q" {
					answer = message(tr.out.String()[strings.Index(tr.out.String(), "A: 35=r"):])
					answer = message(strings.ReplaceAll(string(answer), "\n", " "))
				}
				answer.has(t, answers[kind])
			})
		}
	}
}

// Under an older cluster version, a request that the old rules would misunderstand is rejected and
// changes nothing.
func TestOlderRulesRefuseWhatTheyWouldMisread(t *testing.T) {
	tr := startTradingUnder(t, book.RecordVersion, func(_ string, s *SessionConfig) { s.Version = FIX50SP2 })
	tr.ask("A", "D", "11=a|1=ONE|54=5|"+limitOrder).has(t, "150=0 54=5")
	const refused = "58=unsupported order characteristic"
	tr.ask("A", "q", "11=b|530=7|1=OTHER|60=<now>").has(t, "35=r 531=0 "+refused)
	tr.ask("A", "F", "11=c|37=1|54=2|60=<now>").has(t, "35=9 "+refused)
	tr.ask("A", "G", "11=d|41=a|54=2|40=2|44=10.00|38=10|60=<now>").has(t, "35=9 "+refused)
	tr.ask("A", "G", "11=e|41=a|55=ABC|54=2|40=2|38=20|60=<now>").has(t, "35=9 "+refused)
	tr.ask("A", "F", "11=f|41=a|54=2|60=<now>").has(t, "150=4 38=10 44=10.00")
}

func TestListedTags(t *testing.T) {
	for _, v := range []*Version{FIX42, FIX44, FIX50SP2} {
		tr := upgraded(t, v, func(name string, s *SessionConfig) {
			if name == "A" {
				s.IgnoreTags, s.EchoTags = []int{9001, 114, 20500}, []int{5001, 20001, 20002, 47}
			}
		})
		// The reports to A echo tags that its FIX version does not define.
		tr.unknown = []int{5001, 20001, 20002, 47}
		tr.ask("B", "D", "11=b|54=2|5001=x|"+limitOrder).has(t, "35=3 373=0 371=5001")
		tr.ask("A", "1", "9001=Y|112=any").has(t, "35=0 112=any")
		const group = "20001=2 20002=y 20002=x 47=A 5001=mine"
		// The orders a2 and a3 have the same layout as a1, so they take the fast path (pattern.go).
		for _, id := range []string{"a1", "a2", "a3"} {
			m := tr.ask("A", "D", "9001=Y|11="+id+"|54=1|114=Y|20001=2|20002=y|20002=x|47=A|20500=z|5001=mine|"+limitOrder)
			m.has(t, "150=0")
			if !strings.HasSuffix(string(m), group+" ") {
				t.Errorf("%s does not end with %s", m, group)
			}
			m.lacks(t, 9001, 114, 20500)
			tr.first("C").lacks(t, 5001, 20001, 20002)
		}
		tr.ask("B", "D", "11=b|54=2|"+limitOrder)
		tr.first("A").has(t, "11=a1 39=2 "+group)
		tr.ask("A", "G", "11=a4|41=a2|54=1|5001=new|"+limitOrder).has(t, "150=5 5001=new 20001=2")
		tr.ask("A", "F", "11=a5|41=a4|55=ABC|54=1|60=<now>|5001=last").has(t, "150=4 5001=last 20001=2")
		tr.ask("A", "F", "11=a6|41=none|55=ABC|54=1|60=<now>|5001=own").has(t, "35=9 5001=own")
		long := "|5001=" + strings.Repeat("x", book.MaxFields)
		tr.ask("A", "D", "11=a7|54=1|"+limitOrder+long).has(t, "150=8 58=unsupported order characteristic: field 5001")
		tr.ask("A", "F", "11=a8|41=a3|55=ABC|54=1|60=<now>"+long).has(t, "150=4 5001=mine")
	}
}

func TestALogonMayHaveListedTags(t *testing.T) {
	for _, ignore := range [][]int{nil, {9001}} {
		dir := newFloor()
		dir.session.IgnoreTags = ignore
		a := NewAcceptor(AcceptorConfig{}, dir)
		a.Receive(storyStart, seal("8=FIX.4.4|9=?|35=A|34=1|9001=Y|49=TW|52=20240229-23:59:58|56=ISLD|98=0|108=30|10=?|"))
		if closed, why := a.Closed(); closed != (ignore == nil) {
			t.Errorf("ignoring %d: closed %v: %s", ignore, closed, why)
		}
	}
}

func TestTagsThatCannotBeListed(t *testing.T) {
	for _, c := range []struct {
		version      *Version
		ignore, echo []int
		want         string
	}{
		{FIX44, []int{21, 65, 100, 114, 167, 5000, 20000}, []int{47, 109, 9999}, ""},
		{FIX44, []int{44}, nil, "tag 44 cannot be listed: the exchange acts on it"},
		{FIX44, nil, []int{1}, "acts on it"},
		{FIX44, []int{141}, nil, "acts on it"},
		{FIX42, []int{21}, nil, "FIX.4.2 requires it"},
		{FIX44, []int{50}, nil, "header"},
		{FIX44, nil, []int{150}, "sets it in its reports"},
		{FIX44, nil, []int{453}, "repeating group"},
		{FIX44, []int{5000}, []int{5000}, "listed already"},
		{FIX44, []int{0}, nil, "positive number"},
		{FIX44, make([]int, maxListedTags+1), nil, "at most 256"},
	} {
		err := c.version.CheckTags(c.ignore, c.echo)
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("ignore %d, echo %d: %v, want %q", c.ignore, c.echo, err, c.want)
		}
	}
	for tag := range indexedTags {
		if understood.has(tag) && FIX50SP2.CheckTags([]int{tag}, nil) == nil {
			t.Errorf("tag %d of an order's terms can be ignored", tag)
		}
	}
}

// manyListed is a Directory with count instruments.
type manyListed struct {
	*floor
	count uint16
}

func (d manyListed) InstrumentByNumber(n uint16) (Instrument, bool) {
	return Instrument{Symbol: fmt.Sprint("S", n), Number: n, Tick: 100, Lot: 1}, n >= 1 && n <= d.count
}

func (d manyListed) Instrument(symbol []byte) (Instrument, bool) {
	n, _ := parseUint(symbol[1:])
	return d.InstrumentByNumber(uint16(n))
}

// A long list of SecurityDefinitions must arrive complete and in order, even if another request is
// waiting.
func TestDefinitionsComeInPieces(t *testing.T) {
	for _, count := range []uint16{1, symbolsAtOnce, symbolsAtOnce + 1, 2*symbolsAtOnce + 50} {
		tr := upgraded(t, FIX42, nil)
		c := tr.client("A")
		c.acceptor.dir, c.acceptor.ctx.Directory = manyListed{c.floor, count}, manyListed{c.floor, count}
		c.acceptor.Receive(tr.now, slices.Concat(tr.frame(c, "c", "320=r0|321=3"), tr.frame(c, "c", "320=r1|321=3")))
		if n := len(c.acceptor.cmds); n > symbolsAtOnce {
			t.Errorf("%d commands at once", n)
		}
		tr.settle()
		lines := strings.Split(strings.TrimSpace(tr.out.String()), "\n")
		if len(lines) != 2*int(count) {
			t.Fatalf("%d definitions for twice %d instruments", len(lines), count)
		}
		for i, line := range lines {
			message(line+" ").has(t, fmt.Sprintf("55=S%d 320=r%d 393=%d", i%int(count)+1, i/int(count), count))
		}
	}
}

func TestADropCopyAsksAboutOrdersOfOUCH(t *testing.T) {
	tr := upgraded(t, FIX44, nil)
	account := book.Command{Kind: book.AddSession, Protocol: book.OUCH}
	copy(account.ClientID[:], "OUCH1")
	copy(account.OrigID[:], "HOUSE")
	tr.hall.apply(&account, tr.now)
	number, _ := tr.hall.market.SessionByName("OUCH1")
	tr.hall.apply(&book.Command{Kind: book.Logon, Protocol: book.OUCH, Session: number, InSeq: 7}, tr.now)
	order := book.Command{Kind: book.Enter, Protocol: book.OUCH, Session: number, Epoch: 1, InSeq: 12,
		ClientID: book.ChannelID(7, 12), Instrument: 1, Side: book.Sell, Qty: 1, Price: 2000}
	order.ClientID[book.SideLetter] = 'T'
	tr.hall.apply(&order, tr.now)
	tr.settle()
	tr.ask("C", "H", "11=7/12|54=5").has(t, "150=I 11=7/12 37=1 39=0 54=5")
	tr.ask("C", "AF", "584=all|585=7").has(t, "150=I 11=7/12 54=5 911=1")
	tr.ask("C", "H", "11=12|54=5").has(t, "37=NONE 39=8")
}

// A SecurityList must omit removed instruments, and the instrument numbers that a change of an
// instrument has retired. That must hold even for long runs of such numbers.
func TestALongListWithHoles(t *testing.T) {
	tr := startTrading(t, func(string, *SessionConfig) {})
	want := []string{"ABC", "LOT"}
	for i := range 900 {
		name := fmt.Sprint("S", i)
		tr.list(listing.Spec{Symbol: name, Tick: "0.01"})
		if i%7 == 0 || i > 300 && i < 700 {
			tr.list(listing.Spec{Symbol: name})
		} else {
			want = append(want, name)
		}
	}
	for _, request := range [][2]string{{"x", "320=r|559=4"}, {"c", "320=r|321=3"}} {
		tr.out.Reset()
		tr.send(tr.client("A"), request[0], request[1])
		tr.send(tr.client("A"), "1", "112=end")
		var got []string
		for _, field := range strings.Fields(tr.out.String()) {
			if symbol, is := strings.CutPrefix(field, "55="); is {
				got = append(got, symbol)
			}
		}
		if !slices.Equal(got, want) || !strings.HasSuffix(tr.out.String(), "112=end\n") ||
			request[0] == "x" && strings.Count(tr.out.String(), "893=Y") != 1 {
			t.Errorf("%s: %d symbols, want %d:\n%s", request[0], len(got), len(want), tr.out.String())
		}
	}
}
